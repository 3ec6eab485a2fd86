using System.Globalization;

namespace Sampan.Sending;

/// <summary>Asks the leader to send a test message to its receivers.</summary>
internal static class TestRequest
{
    /// <summary>Long enough for the pause after another test, and for two messages that get a late answer.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the answers of the receivers, or null if the leader has not sent a result in time.</summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public static async Task<TestResult?> SendAsync(
        EtcdConnection connection, string user, CancellationToken cancellation)
    {
        var keys = new AlarmKeys(connection.Root);
        var lease = await connection.GrantLeaseAsync(Timeout, cancellation).ConfigureAwait(false);
        var id = lease.ToString("x", CultureInfo.InvariantCulture);
        var request = new EtcdTransaction().Put($"{keys.TestRequests}{id}", user, revision: 0, lease);
        await connection.CommitAsync(request, cancellation).ConfigureAwait(false);
        while (true)
        {
            var found = await connection.ReadAsync(EtcdRange.Prefix(keys.Tests), cancellation).ConfigureAwait(false);
            if (found.Find($"{keys.TestResults}{id}") is { } result)
            {
                return RecordReader.Require(result, AlarmJson.Readable.TestResult);
            }

            if (found.Find($"{keys.TestRequests}{id}") is null)
            {
                // The lease has expired.
                return null;
            }

            await Task.Delay(_interval, connection.Time, cancellation).ConfigureAwait(false);
        }
    }
}
