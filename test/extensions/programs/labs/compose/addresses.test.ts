/** That a submission's containers get addresses from Docker, and still find each other if the file had fixed ones. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { withoutAddresses } from '../../../../../src/extensions/programs/labs/compose/addresses.ts';
import type { YamlMapping } from '../../../../../src/extensions/programs/labs/compose/sandbox.ts';

const FILE = parse(`
services:
  leader:
    image: x
    environment: { FOLLOWERS: "http://10.1.0.3:8000,http://10.1.0.33:8000", LONGER: "110.1.0.3 10.1.0.3.1" }
    extra_hosts: ["f1:10.1.0.3", "host.docker.internal=host-gateway", "other:192.0.2.1"]
    mac_address: 02:42:ac:11:65:43
    networks: { lab: { ipv4_address: 10.1.0.2, aliases: [boss], priority: 9 } }
  f1: { image: x, networks: { lab: { ipv4_address: 10.1.0.3 } } }
  f2: { image: x, networks: { lab: { ipv4_address: 10.1.0.33 } } }
  f3: { image: x, network_mode: bridge }
  f4: { image: x, network_mode: "service:f1" }
networks: { lab: { internal: true, enable_ipv6: true, ipam: { config: [{ subnet: 10.1.0.0/16 }] } } }`) as YamlMapping;

test('IP ranges, fixed addresses, the shared bridge and names for this machine are removed', () => {
  const { file, refused } = withoutAddresses(FILE, [{ name: '.env', text: 'F1=10.1.0.3' }]);
  expect(refused).toEqual([]);
  expect(file).toEqual({
    services: {
      leader: {
        image: 'x',
        environment: { FOLLOWERS: 'http://f1:8000,http://f2:8000', LONGER: '110.1.0.3 10.1.0.3.1' },
        extra_hosts: ['other:192.0.2.1'],
        networks: { lab: { aliases: ['boss'] } },
      },
      f1: { image: 'x', extra_hosts: [], networks: { lab: {} } },
      f2: { image: 'x', extra_hosts: [], networks: { lab: {} } },
      f3: { image: 'x', extra_hosts: [], networks: {} },
      f4: { image: 'x', extra_hosts: [], networks: {}, network_mode: 'service:f1' },
    },
    networks: { lab: { internal: true } },
  });
});

test('a program that contains a fixed address is refused, with the name to use instead', () => {
  expect(withoutAddresses(FILE, [{ name: 'leader.py', text: 'FOLLOWERS = ["10.1.0.33"]' }]).refused).toEqual([
    'f2: the fixed address 10.1.0.33, which leader.py contains. Use the name f2 there',
  ]);
});
