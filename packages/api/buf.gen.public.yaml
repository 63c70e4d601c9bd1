# The public services: 64-bit numbers are bigints, to be checked where they come in.
version: v2
inputs:
  - directory: .
    paths: [proto/log, proto/commitlog/admin, proto/google, proto/grpc/health, proto/grpc/reflection/v1]
plugins:
  - local: [node, node_modules/ts-proto/protoc-gen-ts_proto]
    # By default, buf starts the generator again for each directory.
    strategy: all
    out: src/generated
    include_imports: true
    opt:
      - forceLong=bigint
      - outputServices=generic-definitions
      - outputJsonMethods=false
      - oneof=unions-value
      - importSuffix=.js
      - removeEnumPrefix=true
      - exportCommonSymbols=false
      - annotateFilesWithVersion=false
