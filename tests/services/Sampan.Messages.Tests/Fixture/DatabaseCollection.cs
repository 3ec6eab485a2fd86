namespace Sampan.Messages.Tests.Fixture;

/// <summary>The tests that share the database servers.</summary>
[CollectionDefinition(Name)]
public sealed class DatabaseCollection : ICollectionFixture<Databases>
{
    public const string Name = "databases";
}
