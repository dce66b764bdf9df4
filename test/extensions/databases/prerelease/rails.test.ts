/** The commands that docs/applications.md shows for Rails, on an application that Rails has generated. */

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { execa } from 'execa';
import { expect, type TestContext, test } from 'vitest';
import { packageRoot } from '#entry';
import { SHELL_GUARDS } from '../../../docs/guarded-shell.ts';
import { home, homePerTest } from '../../../e2e/home-per-test.ts';
import { requireEngine, requireOrSkip } from '../../../support/require.ts';

homePerTest();

/** Debian packages these parts separately. */
const SKIPPED = [
  'bundle',
  'git',
  'spring',
  'listen',
  'bootsnap',
  'puma',
  'action-cable',
  'active-storage',
  'action-mailbox',
  'action-text',
];

function requireRails(ctx: TestContext): void {
  requireEngine(ctx, 'postgres');
  requireOrSkip(ctx, 'rails', spawnSync('ruby', ['-e', 'require "rails"; require "pg"']).status === 0, 'ruby lacks rails or pg');
}

function shell(script: string, cwd: string) {
  const env = home.env({ HOME: home.path, PATH: `${join(packageRoot, 'bin')}${delimiter}${process.env['PATH']}` });
  return execa('sh', ['-ec', `${SHELL_GUARDS}\n${script}`], { timeout: 600_000, cwd, env, extendEnv: false, reject: false });
}

test('a generated application with fixtures that refer to each other passes all its tests', async (ctx) => {
  requireRails(ctx);
  const generate = `
rails new shop --api --database postgresql ${SKIPPED.map((part) => `--skip-${part}`).join(' ')}
cd shop
sed -i /byebug/d Gemfile
bundle install --local
bin/rails generate scaffold post title:string
bin/rails generate scaffold comment text:string post:references
sed -i 's/^end/  has_many :comments, dependent: :destroy\\nend/' app/models/post.rb`;
  expect(await shell(generate, home.path)).toMatchObject({ exitCode: 0 });
  const [command = 'false'] =
    /^.*kvctl exec .*bin\/rails test.*$/m.exec(readFileSync(join(packageRoot, 'docs', 'applications.md'), 'utf8')) ?? [];
  expect(await shell(command, join(home.path, 'shop'))).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^\d\d runs, \d+ assertions, 0 failures, 0 errors, 0 skips$/m),
  });
});

/** Reads from the replica unless that reports a lag of more than 0.1 s, with the query that such libraries use. */
const LAG_GUARD = `
require 'active_record'
require 'net/http'
class Note < ActiveRecord::Base; end
class ReplicaNote < ActiveRecord::Base; self.table_name = 'notes'; end
Note.establish_connection(ENV['DATABASE_URL'])
ReplicaNote.establish_connection(ENV['REPLICA_DATABASE_URL'])
LAG = 'select case when pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() then 0 ' \\
  'else extract(epoch from now() - pg_last_xact_replay_timestamp()) end'
def lags? = ReplicaNote.connection.select_value(LAG).to_f > 0.1
def report = puts(lags? ? "primary has #{Note.count}" : "replica has #{ReplicaNote.count}")
def catch_up = Net::HTTP.post(URI("#{ENV['KVCTL_URL']}/catch-up"), '').value
Note.connection.create_table(:notes)
catch_up
Note.create!
600.times { lags? ? break : sleep(0.05) }
report
catch_up
report`;

test('a guard against lag falls back to the primary while the replica is held, and returns to the replica afterwards', async (ctx) => {
  requireRails(ctx);
  writeFileSync(join(home.path, 'guard.rb'), LAG_GUARD);
  expect(await shell('kvctl exec --engine postgres --hold -- ruby guard.rb', home.path)).toMatchObject({
    exitCode: 0,
    stdout: 'primary has 1\nreplica has 1',
  });
});
