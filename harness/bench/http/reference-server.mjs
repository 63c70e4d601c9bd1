/**
 * The protocol's reference server, with its streams on disk. Arguments: the module, a directory for
 * the streams, and a port.
 */
const [module, dataDir, port] = process.argv.slice(2);
const { DurableStreamTestServer, FileBackedStreamStore } = await import(module);
const server = new DurableStreamTestServer({ port: Number(port) });
// With its default of 100 open files, it closes some that it is about to sync, and answers 404.
server.store = new FileBackedStreamStore({ dataDir, maxFileHandles: 1000 });
await server.start();
