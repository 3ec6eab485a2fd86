namespace Sampan.Lives.Tests.Machines;

/// <summary>The tests that share one process, so that its code is compiled once.</summary>
[CollectionDefinition(Simulator.Shared)]
public sealed class SimulatorTests : ICollectionFixture<Simulator>;
