import { create, createFileRegistry, type DescService, fromBinary, toBinary } from '@bufbuild/protobuf';
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import { type FileDescriptorProto, FileDescriptorProtoSchema, FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { describe, expect, it } from 'vitest';
import { ApiServer, type CallObserver, type Codec, ServerCredentials } from '../../src/index.js';
import { permissionField } from '../../src/service.js';
import {
  closeAfterTest,
  eventually,
  failureOf,
  logClient,
  memoryLog,
  openChannel,
  produceRequest,
  roundTrips,
  serve,
} from '../rig.js';
import { framed, rawCall, rawSession } from './raw.js';

/** Requests and responses, with the field numbers of reflection.proto. */
type Field = readonly [number: number, value: string | Uint8Array];
interface Reflected {
  readonly files: FileDescriptorProto[];
  readonly services: string[];
  readonly extensions: number[];
  readonly error: number | undefined;
}

const questions = {
  fileByFilename: 3,
  fileContainingSymbol: 4,
  fileContainingExtension: 5,
  allExtensionNumbersOfType: 6,
  listServices: 7,
};

const questionCodec: Codec<Field> = {
  encode: ([number, value]) => new BinaryWriter().tag(number, 2).bytes(Buffer.from(value)),
  decode: () => [0, ''],
  fromPartial: () => [0, ''],
};

/** Returns the length-delimited fields of a message and its varints, by field number. */
function fieldsOf(bytes: Uint8Array): Array<readonly [number, Uint8Array | number]> {
  const reader = new BinaryReader(bytes);
  const fields: Array<readonly [number, Uint8Array | number]> = [];
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    fields.push([number, type === 2 ? reader.bytes() : reader.int32()]);
  }
  return fields;
}

const answerCodec: Codec<Reflected> = {
  encode: () => new BinaryWriter(),
  fromPartial: () => ({ files: [], services: [], extensions: [], error: undefined }),
  decode(reader) {
    const answer = {
      files: [] as FileDescriptorProto[],
      services: [] as string[],
      extensions: [] as number[],
      error: undefined as number | undefined,
    };
    while (reader.pos < reader.len) {
      const [number, type] = reader.tag();
      if (number === 4) {
        const files = fieldsOf(reader.bytes()).map(([, bytes]) => bytes as Uint8Array);
        answer.files.push(...files.map((file) => fromBinary(FileDescriptorProtoSchema, file)));
      } else if (number === 5) {
        const packed = new BinaryReader(fieldsOf(reader.bytes())[1]![1] as Uint8Array);
        while (packed.pos < packed.len) answer.extensions.push(packed.int32());
      } else if (number === 6) {
        for (const [, service] of fieldsOf(reader.bytes())) {
          answer.services.push(`${Buffer.from(fieldsOf(service as Uint8Array)[0]![1] as Uint8Array)}`);
        }
      } else if (number === 7) answer.error = fieldsOf(reader.bytes())[0]![1] as number;
      else reader.skip(type);
    }
    return answer;
  },
};

const reflectionService = (version: string) => ({
  fullName: `grpc.reflection.${version}.ServerReflection`,
  methods: {
    info: {
      name: 'ServerReflectionInfo',
      requestType: questionCodec,
      requestStream: true,
      responseType: answerCodec,
      responseStream: true,
      options: {},
    },
  } as const,
});

describe.each(['v1', 'v1alpha'])('reflection %s', (version) => {
  async function asker(target: string) {
    const stream = openChannel(target).client(reflectionService(version)).info();
    const answers = stream[Symbol.asyncIterator]();
    return async (question: keyof typeof questions, value: Field[1]): Promise<Reflected> => {
      await stream.write([questions[question], value]);
      return (await answers.next()).value as Reflected;
    };
  }

  /**
   * Builds the service from its description, as grpcurl does. Throws when a file or a type is
   * missing or invalid.
   */
  async function describeService(ask: Awaited<ReturnType<typeof asker>>, name: string): Promise<DescService> {
    const files = new Map<string, FileDescriptorProto>();
    const missing = (await ask('fileContainingSymbol', name)).files;
    while (missing.length > 0) {
      const file = missing.pop()!;
      if (files.has(file.name)) continue;
      files.set(file.name, file);
      for (const dependency of file.dependency) missing.push(...(await ask('fileByFilename', dependency)).files);
    }
    const registry = createFileRegistry(create(FileDescriptorSetSchema, { file: inOrder(files) }));
    return registry.getService(name)!;
  }

  it('lists exactly the services that the server serves, and describes each', async () => {
    const { target } = await serve();
    const ask = await asker(target);
    const { services } = await ask('listServices', '*');
    expect(services.sort()).toEqual([
      'grpc.health.v1.Health',
      'grpc.reflection.v1.ServerReflection',
      'grpc.reflection.v1alpha.ServerReflection',
      'log.v1.Log',
    ]);
    for (const name of services) {
      const { methods } = await describeService(ask, name);
      expect(methods).not.toEqual([]);
      for (const { input, output } of methods) {
        for (const { typeName, fields } of [input, output]) {
          const maps = fields.filter(({ fieldKind }) => fieldKind === 'map');
          for (const { proto } of maps) {
            // protobuf's rule for the entry type of a map, which grpcurl checks.
            const entry = `${proto.name[0]!.toUpperCase()}${proto.name.slice(1)}Entry`;
            expect(proto.typeName).toBe(`.${typeName}.${entry}`);
          }
        }
      }
    }
  });

  it('describes a service well enough to call it', async () => {
    const { target } = await serve(memoryLog([Buffer.from('tea')]));
    const ask = await asker(target);
    const service = await describeService(ask, 'log.v1.Log');
    expect(service.methods.map(({ name }) => name)).toContain('Produce');
    const { consume } = service.method;
    const request = create(consume!.input, { offset: 0n } as Record<string, unknown>);
    const path = `/${service.typeName}/${consume!.name}`;
    const answer = await rawCall(rawSession(target), path, framed(toBinary(consume!.input, request)));
    expect(answer.status).toBe(0);
  });

  it('finds the option with the permission of each method', async () => {
    const { target } = await serve();
    const ask = await asker(target);
    const extended = 'google.protobuf.MethodOptions';
    const { extensions } = await ask('allExtensionNumbersOfType', extended);
    expect(extensions).toEqual([permissionField]);
    const extension = new BinaryWriter().tag(1, 2).string(extended).tag(2, 0).int32(permissionField).finish();
    const [file] = (await ask('fileContainingExtension', extension)).files;
    expect(file?.name).toBe('commitlog/options/v1/permission.proto');
  });

  it('answers NOT_FOUND for an unknown symbol or file, and continues', async () => {
    const { target } = await serve();
    const ask = await asker(target);
    expect((await ask('fileContainingSymbol', 'no.such.Symbol')).error).toBe(5);
    expect((await ask('fileByFilename', '../../etc/passwd')).error).toBe(5);
    expect((await ask('fileContainingSymbol', 'grpc.health.v1.Health')).files).not.toEqual([]);
  });

  it('stops reading requests when the client does not read the responses', async () => {
    let heard = 0;
    const count: CallObserver = () => ({
      ended({ messagesReceived }) {
        heard = messagesReceived;
      },
    });
    const { target, server } = await serve({}, {}, { observers: [count] });
    const request = rawSession(target).request({
      ':method': 'POST',
      ':path': `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
      'content-type': 'application/grpc',
    });
    request.on('error', () => {});
    const question = questionCodec.encode([questions.fileContainingSymbol, 'commitlog.admin.v1.AdminService']).finish();
    const batch = Buffer.concat(Array.from({ length: 50 }, () => framed(question)));
    for (let asked = 0; asked < 5000; asked += 50) {
      request.write(batch);
      await roundTrips();
    }
    request.close();
    await eventually(() => server.openCalls === 0, 'the stream is closed');
    expect(heard, 'questions of 5,000').toBeLessThan(2500);
  });
});

/** Sorts files so that imports come first. */
function inOrder(files: ReadonlyMap<string, FileDescriptorProto>): FileDescriptorProto[] {
  const ordered: FileDescriptorProto[] = [];
  const visit = (file: FileDescriptorProto): void => {
    if (ordered.includes(file)) return;
    for (const name of file.dependency) visit(files.get(name)!);
    ordered.push(file);
  };
  for (const file of files.values()) visit(file);
  return ordered;
}

describe('health', () => {
  const serving = { NOT_KNOWN: 0, SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 };
  const nameCodec: Codec<string> = {
    encode: (name) => new BinaryWriter().tag(1, 2).string(name),
    decode: () => '',
    fromPartial: () => '',
  };
  const statusCodec: Codec<number> = {
    encode: () => new BinaryWriter(),
    decode(reader) {
      let status = 0;
      while (reader.pos < reader.len) {
        reader.tag();
        status = reader.int32();
      }
      return status;
    },
    fromPartial: () => 0,
  };
  const namesCodec: Codec<string[]> = {
    encode: () => new BinaryWriter(),
    decode(reader) {
      const names: string[] = [];
      while (reader.pos < reader.len) {
        reader.tag();
        const [, name = []] = fieldsOf(reader.bytes()).find(([number]) => number === 1) ?? [];
        names.push(`${Buffer.from(name as Uint8Array)}`);
      }
      return names;
    },
    fromPartial: () => [],
  };
  const method = { requestType: nameCodec, requestStream: false, responseType: statusCodec, options: {} } as const;
  const definition = {
    fullName: 'grpc.health.v1.Health',
    methods: {
      check: { ...method, name: 'Check', responseStream: false },
      watch: { ...method, name: 'Watch', responseStream: true },
      list: { ...method, name: 'List', responseType: namesCodec, responseStream: false },
    },
  } as const;

  it('reports the status of the server and of each service, and its changes', async () => {
    const { target, server } = await serve();
    const health = openChannel(target).client(definition);
    for (const name of ['', 'log.v1.Log']) expect(await health.check(name)).toBe(serving.SERVING);
    server.setServing(false);
    for (const name of ['', 'log.v1.Log']) expect(await health.check(name)).toBe(serving.NOT_SERVING);
    expect(await failureOf(health.check('no.such.Service'))).toMatchObject({ code: 'NOT_FOUND' });
    expect(await health.list('')).toEqual(['', 'log.v1.Log']);
  });

  it('reports a status that was set before the start', async () => {
    const insecure = {
      credentials: ServerCredentials.createInsecure(),
      security: 'insecure',
      onDefect: () => {},
    } as const;
    const server = new ApiServer({ address: '127.0.0.1:0' }, insecure);
    server.setServing(false);
    await server.start();
    closeAfterTest(() => server.stop(0));
    expect(await openChannel(`127.0.0.1:${server.port}`).client(definition).check('')).toBe(serving.NOT_SERVING);
  });

  it('sends changes to watchers until the server stops', async () => {
    const { target, server } = await serve();
    const seen: number[] = [];
    const watch = openChannel(target).client(definition).watch('log.v1.Log');
    const ended = failureOf(
      (async () => {
        for await (const status of watch) seen.push(status);
      })(),
    );
    await eventually(() => seen.length === 1, 'the first status');
    server.setServing(false);
    await eventually(() => seen.length === 2, 'the change');
    await server.stop(1000);
    expect((await ended).code).toBe('STOPPING');
    expect(seen).toEqual([serving.SERVING, serving.NOT_SERVING]);
  });

  it('accepts watches of unknown services, and keeps nothing for them', async () => {
    const { target, server } = await serve();
    const health = openChannel(target).client(definition);
    for (let i = 0; i < 20; i++) {
      const watch = health.watch(`${i}${'x'.repeat(100_000)}`);
      const answers = watch[Symbol.asyncIterator]();
      expect((await answers.next()).value).toBe(serving.SERVICE_UNKNOWN);
      watch.cancel();
      await failureOf(answers.next());
    }
    await eventually(() => server.openCalls === 0, 'no watcher is left');
    expect(await logClient(target).produce(produceRequest('tea'))).toEqual({ offset: 0n });
  });
});
