using Sampan.TestClusters;

namespace Sampan.Server.Gateways.Tests;

/// <summary>The tests that share the servers.</summary>
[CollectionDefinition(Name)]
public sealed class ClusterTests : ICollectionFixture<SharedClusters>
{
    public const string Name = "cluster";
}
