using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Contexts;

/// <summary>A service of a context, which disposes the context's dependencies when EF Core disposes it.</summary>
internal sealed class OwnedScope : IDisposable, IAsyncDisposable
{
    /// <summary>The scope that a factory has created for the context.</summary>
    public AsyncServiceScope? Scope { get; set; }

    /// <summary>Gives this service to the contexts with these options.</summary>
    public static void AddTo(IDbContextOptionsBuilderInfrastructure options) =>
        options.AddOrUpdateExtension(new Extension());

    /// <inheritdoc/>
    public void Dispose() => Scope?.Dispose();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Scope?.DisposeAsync() ?? ValueTask.CompletedTask;

    private sealed class Extension : IDbContextOptionsExtension
    {
        public DbContextOptionsExtensionInfo Info => new Description(this);

        public void ApplyServices(IServiceCollection services) => services.AddScoped(_ => new OwnedScope());

        public void Validate(IDbContextOptions options)
        {
        }
    }

    private sealed class Description(Extension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => string.Empty;

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is Description;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo)
        {
        }
    }
}
