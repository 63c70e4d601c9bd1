# Between nodes: 64-bit numbers are numbers, and one above 2^53−1 makes the message malformed.
version: v2
inputs:
  - directory: .
    paths:
      [
        proto/commitlog/membership,
        proto/commitlog/system,
        proto/commitlog/requests,
        proto/commitlog/inspection,
        proto/commitlog/coordinator,
        proto/commitlog/peer,
      ]
plugins:
  - local: [node, node_modules/ts-proto/protoc-gen-ts_proto]
    # By default, buf starts the generator again for each directory.
    strategy: all
    out: src/generated
    include_imports: true
    opt:
      - forceLong=number
      - outputServices=generic-definitions
      - outputJsonMethods=false
      - oneof=unions-value
      - importSuffix=.js
      - removeEnumPrefix=true
      - exportCommonSymbols=false
      - annotateFilesWithVersion=false
