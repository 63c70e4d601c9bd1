/**
 * The protocol's reference server, with its streams on disk. Arguments: the module, and a directory
 * for the streams. It sends its address to the parent process.
 */
const [module, dataDir] = process.argv.slice(2);
const { DurableStreamTestServer, FileBackedStreamStore } = await import(module);
const server = new DurableStreamTestServer({ port: 0 });
// With its default of 100 open files, it closes some that it is about to sync, and answers 404.
server.store = new FileBackedStreamStore({ dataDir, maxFileHandles: 1000 });
process.send(await server.start());
