using Microsoft.Extensions.DependencyInjection;
using Sampan.Outbox;

namespace Sampan.Sending;

/// <summary><see cref="OutboxServices.AddReferencedPackage"/> finds this class by its name.</summary>
internal sealed class MessagePackage : IOutboxPackage
{
    /// <inheritdoc/>
    public void AddTo(IServiceCollection services) => services.AddMessaging().AddStallAlarms();
}
