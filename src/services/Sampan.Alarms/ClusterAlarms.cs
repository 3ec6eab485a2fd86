using System.Text.Json;
using Grpc.Core;

namespace Sampan;

/// <summary>
/// Raises, ends and reads alarms. The leader of the cluster sends them to people, so they do not depend on the program
/// that raised them. Any thread.
/// </summary>
/// <example>
/// <code>
/// await alarms.RaiseAsync("backup", "The disk for backups is full.", cancellation: stop);
/// </code>
/// </example>
public sealed class ClusterAlarms
{
    private const string DefaultItem = "default";

    private static readonly TimeSpan _acknowledged = TimeSpan.FromDays(1);

    private readonly EtcdConnection _connection;
    private readonly AlarmKeys _keys;

    // The role of a service may write alarms, but not read them. Each denial adds a line to the cluster's audit log.
    private volatile bool _isReadDenied;

    /// <summary>Creates it for a cluster.</summary>
    public ClusterAlarms(EtcdConnection connection)
    {
        _connection = connection;
        _keys = new AlarmKeys(connection.Root);
    }

    /// <summary>Returns the alarms that exist, by name. The role of a service does not allow this.</summary>
    public async Task<IReadOnlyList<Alarm>> ReadAsync(CancellationToken cancellation = default)
    {
        var items = await _connection.ReadAsync(EtcdRange.Prefix(_keys.Items), cancellation).ConfigureAwait(false);
        var acknowledged = await _connection.ReadAsync(EtcdRange.Prefix(_keys.Acknowledgements), cancellation)
            .ConfigureAwait(false);
        return [.. AlarmList.Of(_connection, items.All.Values.Concat(acknowledged.All.Values)).Values];
    }

    /// <summary>
    /// Adds an item to an alarm, or changes its text. The first item begins the alarm, and people get a message.
    /// </summary>
    /// <param name="name">The alarm: letters, digits, dots, hyphens and underscores.</param>
    /// <param name="text">What happened, and what a person can do.</param>
    /// <param name="item">Distinguishes this cause from others of the same alarm.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="ArgumentException">The name is not allowed, or the item is empty.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public Task RaiseAsync(
        string name, string text, string item = DefaultItem, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(text);
        ArgumentException.ThrowIfNullOrWhiteSpace(item);
        return ChangeAsync($"{_keys.ItemsOf(Checked(name))}{item}", text, cancellation);
    }

    /// <summary>
    /// Removes an item of an alarm. Without items, the alarm is over. Returns false if it did not exist.
    /// </summary>
    /// <exception cref="ArgumentException">The name is not allowed.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public Task<bool> EndAsync(string name, string item = DefaultItem, CancellationToken cancellation = default) =>
        ChangeAsync($"{_keys.ItemsOf(Checked(name))}{item}", text: null, cancellation);

    /// <summary>Removes all items of an alarm. Returns their number.</summary>
    /// <exception cref="ArgumentException">The name is not allowed.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public Task<int> EndAllAsync(string name, CancellationToken cancellation = default) =>
        EndWithPrefixAsync(name, string.Empty, cancellation);

    /// <summary>
    /// Says that a person takes care of an alarm: receivers get no reminders for a day, and see who it is. Returns
    /// false if the alarm does not exist.
    /// </summary>
    /// <exception cref="ArgumentException">The name is not allowed.</exception>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    public async Task<bool> AcknowledgeAsync(
        string name, string by, string note = "", CancellationToken cancellation = default)
    {
        var items = EtcdRange.Prefix(_keys.ItemsOf(Checked(name)));
        if ((await _connection.ReadAsync(items, cancellation).ConfigureAwait(false)).All.Count == 0)
        {
            return false;
        }

        var (text, lease) = await PrepareAcknowledgementAsync(by, note, cancellation).ConfigureAwait(false);
        await ChangeAsync(_keys.AcknowledgementOf(name), text, cancellation, lease).ConfigureAwait(false);
        return true;
    }

    /// <summary>Returns the value and the lease for the key of an acknowledgment.</summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    internal async Task<(string Text, long Lease)> PrepareAcknowledgementAsync(
        string by, string note, CancellationToken cancellation)
    {
        var value = new AlarmAcknowledgement { By = by, Note = note, At = _connection.Time.GetUtcNow() };
        var lease = await _connection.GrantLeaseAsync(_acknowledged, cancellation).ConfigureAwait(false);
        return (JsonSerializer.Serialize(value, AlarmJson.Readable.AlarmAcknowledgement), lease);
    }

    /// <summary>Removes the items of an alarm whose names begin with a text. Returns their number.</summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    internal async Task<int> EndWithPrefixAsync(string name, string prefix, CancellationToken cancellation)
    {
        var items = EtcdRange.Prefix(_keys.ItemsOf(Checked(name)) + prefix);
        if (await TryReadAsync(items, cancellation).ConfigureAwait(false) is not { } found)
        {
            return (int)await DeleteAsync(items, cancellation).ConfigureAwait(false);
        }

        var count = 0;
        foreach (var key in found.All.Keys)
        {
            count += await ChangeAsync(key, text: null, cancellation).ConfigureAwait(false) ? 1 : 0;
        }

        return count;
    }

    /// <summary>Writes a key, or deletes it if there is no text. Returns false if that was unnecessary.</summary>
    /// <exception cref="EtcdException">The cluster did not answer, or refused it.</exception>
    internal async Task<bool> ChangeAsync(string key, string? text, CancellationToken cancellation, long lease = 0)
    {
        if (await TryReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false) is not { } keys)
        {
            return await OverwriteAsync(key, text, lease, cancellation).ConfigureAwait(false);
        }

        var found = keys.Find(key);
        while (text is null ? found is not null : found is null || found.Lease != lease
            || !string.Equals(found.Text, text, StringComparison.Ordinal))
        {
            var revision = found?.ModRevision ?? 0;
            var change = text is null
                ? new EtcdTransaction().Delete(key, revision)
                : new EtcdTransaction().Put(key, text, revision, lease);
            var result = await _connection.CommitAsync(change, cancellation).ConfigureAwait(false);
            if (result.IsApplied)
            {
                return true;
            }

            found = result.Found.Find(key);
        }

        return false;
    }

    private static string Checked(string name) => AlarmKeys.IsName(name)
        ? name
        : throw new ArgumentException($"The alarm is '{name}'; {AlarmKeys.NameRule}.", nameof(name));

    // Returns null if the user may not read. A read saves the write if nothing changes.
    private async Task<EtcdKeys?> TryReadAsync(EtcdRange range, CancellationToken cancellation)
    {
        if (_isReadDenied)
        {
            return null;
        }

        try
        {
            return await _connection.ReadAsync(range, cancellation).ConfigureAwait(false);
        }
        catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied)
        {
            _isReadDenied = true;
            return null;
        }
    }

    private async Task<bool> OverwriteAsync(string key, string? text, long lease, CancellationToken cancellation)
    {
        if (text is null)
        {
            return await DeleteAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false) > 0;
        }

        await _connection.CommitAsync(new EtcdTransaction().Overwrite(key, text, lease), cancellation)
            .ConfigureAwait(false);
        return true;
    }

    private async Task<long> DeleteAsync(EtcdRange range, CancellationToken cancellation) =>
        (await _connection.CommitAsync(new EtcdTransaction().Delete(range), cancellation).ConfigureAwait(false))
        .Deleted;
}
