using Sampan.Queue.Hosting;
using Sampan.Server.Damage;
using Sampan.Server.Health;

namespace Sampan.Server.Tests;

/// <summary>What tests often need of a server.</summary>
internal static class ServerShortcuts
{
    extension(StoreServer server)
    {
        public QueueStore Queue => server.Core.Queue;

        public ClusterWatch Cluster => server.Core.Cluster;

        public DamagePart Damage => server.Member.Parts.OfType<DamagePart>().Single();
    }
}
