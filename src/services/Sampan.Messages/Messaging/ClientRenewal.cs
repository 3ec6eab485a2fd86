using System.Net.Security;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Sampan.Connections;

namespace Sampan.Messaging;

/// <summary>
/// Tells when one Kafka client must be replaced, because librdkafka reads its certificate files only once. Create it
/// before the client. One caller at a time.
/// </summary>
internal sealed class ClientRenewal(RenewedTls? tls, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _busyInterval = TimeSpan.FromMinutes(1);

    private SslClientAuthenticationOptions? _used = tls?.ReadCurrent();
    private long _checkedAt = time.GetTimestamp();

    /// <summary>Returns a new client if the files were renewed, and otherwise null.</summary>
    /// <param name="build">Builds the client.</param>
    /// <param name="isBusy">Whether messages of the new client could overtake those of the present one.</param>
    public T? TryRenew<T>(Func<T> build, bool isBusy = false)
        where T : class, IClient
    {
        if (tls is null || time.GetElapsedTime(_checkedAt) < (isBusy ? _busyInterval : _interval))
        {
            return null;
        }

        _checkedAt = time.GetTimestamp();
        try
        {
            var current = tls.ReadCurrent();
            var client = current == _used ? null : build();
            _used = current;
            return client;
        }
        catch (InvalidOperationException failure)
        {
            // The files have changed again. The present client remains until the next check.
            Log.Client(logger, LogLevel.Warning, failure.Message);
            return null;
        }
    }
}
