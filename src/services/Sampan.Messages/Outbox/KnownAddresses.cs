using System.Collections.Concurrent;
using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>
/// The addresses that the configuration has given one database. Running requests and pooled contexts still use an
/// earlier address after a change. Any thread.
/// </summary>
internal sealed class KnownAddresses
{
    // The settings that select a database, each with its other names.
    private static readonly string[][] _settings =
    [
        ["host", "server", "data source", "datasource", "filename", "address"], ["port"],
        ["database", "db", "initial catalog"], ["search path", "searchpath"],
    ];

    private readonly ConcurrentDictionary<string, bool> _addresses = new(StringComparer.Ordinal);

    /// <summary>Adds the address of a connection of the relay.</summary>
    public void Add(DbConnection connection) => _addresses[AddressOf(connection)] = true;

    /// <summary>Whether a connection has one of the addresses.</summary>
    public bool Contains(DbConnection connection) => _addresses.ContainsKey(AddressOf(connection));

    private static string AddressOf(DbConnection connection)
    {
        var values = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        return string.Join(
            ';', _settings.Select(names => Array.Find(names, values.ContainsKey) is { } name ? values[name] : null));
    }
}
