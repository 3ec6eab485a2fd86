using Sampan.TestClusters;
using Sampan.TestSupport.Processes;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: the clients of Consul for Node.js and Python work with <c>sampan discovery</c>.</summary>
[Collection(ClusterTests.Name)]
public sealed class ConsulClientsTests(SharedClusters clusters)
{
    private const string JavaScript =
        """
        const Consul = require(`${process.argv[1]}/consul`);
        const consul = new Consul({ port: process.argv[2] });
        const equal = require('assert').deepStrictEqual;
        const change = watch => new Promise((resolve, reject) => watch.on('change', resolve).on('error', reject));
        (async () => {
          const check = { ttl: '60s', deregistercriticalserviceafter: '5m' };
          await consul.agent.service.register({ name: 'js', id: 'js/1', port: 80, tags: ['a'], check });
          equal(await consul.health.service({ service: 'js', passing: true }), []);
          await consul.agent.check.pass({ id: 'service:js/1', note: 'fine' });
          const [entry] = await consul.health.service({ service: 'js', passing: true });
          equal([entry.Service.ID, entry.Service.Port, entry.Checks[0].Output], ['js/1', 80, 'fine']);
          equal((await consul.catalog.service.nodes('js'))[0].ServiceTags, ['a']);
          const services = consul.watch({ method: consul.health.service, options: { service: 'js', passing: true } });
          equal((await change(services)).length, 1);
          const next = change(services);
          await consul.agent.service.deregister('js/1');
          equal(await next, []);
          services.end();
          equal(await consul.kv.get('js/none'), undefined);
          equal(await consul.kv.set({ key: 'js/a b', value: 'ä', cas: '0' }), true);
          equal((await consul.kv.get('js/a b')).Value, 'ä');
          equal(await consul.kv.keys('js/'), ['js/a b']);
          const { ID } = await consul.session.create({ name: 'js', ttl: '10s', lockdelay: '1s' });
          equal((await consul.session.renew(ID))[0].TTL, '10s');
          equal(await consul.kv.set({ key: 'js/lock', value: '1', acquire: ID }), true);
          equal((await consul.kv.get('js/lock')).Session, ID);
          await consul.session.destroy(ID);
          equal((await consul.kv.get('js/lock')).Session, undefined);
          await consul.kv.del({ key: 'js/', recurse: true });
        })().then(() => console.log('passed'), error => { console.error(error); process.exit(1); });
        """;

    private const string Python =
        """
        import sys, threading, consul
        client = consul.Consul(port=int(sys.argv[1]))
        assert client.agent.service.register('py', 'py-1', port=80, check=consul.Check.ttl('60s'))
        assert client.health.service('py', passing=True)[1] == []
        assert client.agent.check.ttl_pass('service:py-1')
        assert client.health.service('py', passing=True)[1][0]['Service']['ID'] == 'py-1'
        assert client.agent.service.deregister('py-1') and client.agent.services() == {}
        assert client.kv.put('py/a', b'\xff', cas=0) and not client.kv.put('py/a', 'x', cas=0)
        index, value = client.kv.get('py/a')
        assert value['Value'] == b'\xff'
        session = client.session.create(ttl=10, behavior='delete', lock_delay=0)
        assert client.kv.put('py/a', 'y', acquire=session)
        assert client.kv.get('py/a', index=index)[1]['Session'] == session
        try:
            client.session.renew('none')
            assert False
        except consul.NotFound:
            pass
        assert client.session.destroy(session) and client.kv.get('py/a')[1] is None
        assert client.status.leader() == '127.0.0.1:' + sys.argv[1]
        print('passed')
        """;

    [ConsulJsFact]
    public async Task The_client_for_Nodejs_works()
    {
        using var discovery = await DiscoveryCommand.StartAsync(await clusters.GetAsync(ServerKind.Sampan));
        Assert.Equal(
            "passed\n",
            await ChildProcess.OutputOfAsync(
                "node", "-e", JavaScript, ConsulJsFactAttribute.Modules, discovery.ConsulPort));
    }

    [Theory]
    [OnServer(ServerKind.Etcd, "/usr/lib/python3/dist-packages/consul/base.py")]
    public async Task The_client_for_Python_works(ServerKind kind)
    {
        using var discovery = await DiscoveryCommand.StartAsync(await clusters.GetAsync(kind));
        Assert.Equal(
            "passed\n", await ChildProcess.OutputOfAsync("/usr/bin/python3", "-c", Python, discovery.ConsulPort));
    }
}
