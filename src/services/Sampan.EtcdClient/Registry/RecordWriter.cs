namespace Sampan.Registry;

/// <summary>Writes the record of this instance. One caller at a time uses it.</summary>
internal sealed class RecordWriter(EtcdConnection connection, EtcdSharedSession sessions, string service)
{
    private long _revision;

    /// <summary>
    /// Writes the record, which is deleted with the returned session. It replaces the record of an earlier process with
    /// the same address, which exists for the TTL of its session after a crash.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<EtcdSession> WriteAsync(InstanceRecord record, CancellationToken cancellation)
    {
        var key = new RegistryKeys(connection.Root).ServicesOf(service) + record.Name;
        var session = await sessions.GetAsync(cancellation).ConfigureAwait(false);
        while (true)
        {
            var result = await connection.CommitAsync(
                new EtcdTransaction().Put(key, record.ToJson(), _revision, session.LeaseId), cancellation)
                .ConfigureAwait(false);
            _revision = result.IsApplied ? result.Revision : result.Found.Find(key)?.ModRevision ?? 0;
            if (result.IsApplied)
            {
                return session;
            }
        }
    }
}
