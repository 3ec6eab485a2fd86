using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Outbox;

/// <summary>A package that <c>AddTransactions</c> adds to each application that references it.</summary>
internal interface IOutboxPackage
{
    /// <summary>Adds the package's <see cref="IOutboxTarget"/>, and the services that write its rows.</summary>
    void AddTo(IServiceCollection services);
}
