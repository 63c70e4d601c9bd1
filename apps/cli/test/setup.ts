import { tmpdir } from 'node:os';
import { join } from 'node:path';

// Commands that run as processes must not change the contexts of the user, or of another worker.
process.env.XDG_CONFIG_HOME = join(tmpdir(), `commitlog-cli-test-config-${process.pid}`);

// Advice names the program as it was started, which must not depend on how the tests were.
delete process.env.npm_package_name;
delete process.env.npm_command;
