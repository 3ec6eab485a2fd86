using System.Collections.Concurrent;
using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>
/// The addresses that the configuration has given one database. Running requests and pooled contexts still use an
/// earlier address after a change. Any thread.
/// </summary>
internal sealed class KnownAddresses
{
    // Each tenant and each new password can have a connection string of its own.
    private const int TextsMax = 1000;

    // The settings that select a database, each with its other names.
    private static readonly string[][] _databaseSettings =
    [
        ["host", "server", "data source", "datasource", "filename", "address"], ["port"],
        ["database", "db", "initial catalog"],
    ];

    private static readonly string[][] _settings = [.. _databaseSettings, ["search path", "searchpath"]];

    private readonly ConcurrentDictionary<string, bool> _addresses = new(StringComparer.Ordinal);

    // The connection strings that have one of the addresses. Each transaction would otherwise parse its own.
    private readonly ConcurrentDictionary<string, bool> _texts = new(StringComparer.Ordinal);

    /// <summary>Whether two connections state the same server and database.</summary>
    public static bool HaveSameDatabase(DbConnection one, DbConnection other) =>
        string.Equals(AddressOf(one, _databaseSettings), AddressOf(other, _databaseSettings), StringComparison.Ordinal);

    /// <summary>Adds the address of a connection of the relay.</summary>
    public void Add(DbConnection connection) => _addresses[AddressOf(connection, _settings)] = true;

    /// <summary>Whether a connection has one of the addresses.</summary>
    public bool Contains(DbConnection connection)
    {
        if (_texts.ContainsKey(connection.ConnectionString))
        {
            return true;
        }

        var isKnown = _addresses.ContainsKey(AddressOf(connection, _settings));
        if (isKnown && _texts.Count < TextsMax)
        {
            _texts[connection.ConnectionString] = true;
        }

        return isKnown;
    }

    private static string AddressOf(DbConnection connection, string[][] settings)
    {
        var values = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        return string.Join(
            ';', settings.Select(names => Array.Find(names, values.ContainsKey) is { } name ? values[name] : null));
    }
}
