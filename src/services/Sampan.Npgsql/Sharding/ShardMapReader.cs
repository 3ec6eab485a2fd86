using System.Globalization;
using System.Text;
using Microsoft.Extensions.Configuration;
using Npgsql;
using Sampan.Base;
using Sampan.Documents;

namespace Sampan.Sharding;

/// <summary>Reads a shard map. Each <see cref="FormatException"/> names the setting and what is allowed.</summary>
internal static class ShardMapReader
{
    /// <summary>The most numbered shards of a map.</summary>
    public const int CountMax = 1024;

    /// <summary>Names in PostgreSQL have at most 63 bytes, and a move appends up to 18.</summary>
    public const int DatabaseBytesMax = 45;

    private const int NameLengthMax = 16, ServersMax = 64, TenantsMax = 100_000, ConnectionsMax = 100_000;
    private const int ReadsMax = 100;

    private static readonly TimeSpan _moveTimeoutMax = TimeSpan.FromHours(1);

    /// <summary>Whether the text can be the name of a map.</summary>
    public static bool IsName(string name) => ConfigurationKeys.IsName(name) && name.Length <= NameLengthMax;

    /// <summary>Whether the text can be the name of a tenant.</summary>
    public static bool IsTenant(string name) =>
        name.Length > 0 && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');

    /// <summary>Throws if the text cannot be the name of a map.</summary>
    public static void CheckName(string name)
    {
        if (!IsName(name))
        {
            throw new FormatException(
                $"The name of the shard map is \"{name}\"; it must have only a to z, 0 to 9 and hyphens between them, "
                + $"and at most {NameLengthMax} characters.");
        }
    }

    /// <summary>
    /// Reads a release of the map's document. It must place each shard, so that a changed count is never accepted.
    /// </summary>
    public static ShardMap Read(string name, IEnumerable<KeyValuePair<string, string?>> values) =>
        Read(name, new ConfigurationBuilder().AddInMemoryCollection(values).Build(), needsAllPlaces: true);

    /// <summary>Reads the configuration of a program. Numbered shards need no place.</summary>
    public static ShardMap Read(string name, IConfiguration configuration)
    {
        // A release can replace the values between the reads of Places and Databases. A new tenant would then make
        // the map invalid, and a removed tenant would get the database with the default name.
        var section = configuration.GetSection($"{ShardMap.SectionOf(name)}:Databases");
        string[] Databases() => [.. section.GetChildren().Select(one => $"{one.Key}={one.Value}")];
        for (var attempt = 1; attempt <= ReadsMax; attempt++)
        {
            var before = Databases();
            try
            {
                var map = Read(name, configuration, needsAllPlaces: false);
                if (before.SequenceEqual(Databases(), StringComparer.Ordinal))
                {
                    return map;
                }
            }
            catch (FormatException) when (!before.SequenceEqual(Databases(), StringComparer.Ordinal))
            {
                // The next attempt reads the new release.
            }
        }

        throw new FormatException($"{section.Path} changed during each of {ReadsMax} attempts to read it.");
    }

    /// <summary>Throws if a new map would select other shards than the one in use.</summary>
    public static void CheckCount(ShardMap? previous, ShardMap next)
    {
        if (previous is not null && previous.Count != next.Count)
        {
            throw new FormatException(
                $"{ShardMap.SectionOf(next.Name)}:Count is \"{next.Count}\"; it was \"{previous.Count}\" and must "
                + "never change, because it decides which shard has the data of a key.");
        }
    }

    /// <summary>Parses a connection string. The error does not repeat it, because it can contain a password.</summary>
    public static NpgsqlConnectionStringBuilder Parse(
        string setting, string? text, string example = "Host=10.0.0.1;Port=5432;Username=shop")
    {
        try
        {
            return new NpgsqlConnectionStringBuilder(text);
        }
        catch (ArgumentException exception)
        {
            var reason = text?.Contains("://", StringComparison.Ordinal) ?? false
                ? "it is a URL"
                : exception.Message.Split(" (Parameter '")[0].TrimEnd('.');
            throw new FormatException(
                $"{setting} is wrong ({reason}); it must be a connection string of Npgsql, such as {example}.",
                exception);
        }
    }

    /// <summary>Parses settings for all servers. With an address, each of them would be the same one.</summary>
    public static NpgsqlConnectionStringBuilder ParseShared(string setting, string? text)
    {
        var settings = Parse(setting, text, example: "Username=shop");
        return settings.Keys.Any(key => key is "Host" or "Port")
            ? throw new FormatException(
                $"{setting} has a Host or a Port; remove them. It is for all servers, whose addresses are in the map.")
            : settings;
    }

    /// <summary>Throws if a section has a setting with another name.</summary>
    public static void CheckSettings(IConfigurationSection section, string[] names)
    {
        if (section.GetChildren().FirstOrDefault(
            setting => !names.Contains(setting.Key, StringComparer.OrdinalIgnoreCase)) is { } unknown)
        {
            throw new FormatException($"{unknown.Path} is unknown; the settings are {string.Join(", ", names)}.");
        }
    }

    /// <summary>The exception for an invalid value.</summary>
    public static FormatException Wrong(IConfigurationSection setting, string allowed) =>
        new($"{setting.Path} is \"{setting.Value}\"; it must be {allowed}.");

    private static ShardMap Read(string name, IConfiguration configuration, bool needsAllPlaces)
    {
        var section = configuration.GetSection(ShardMap.SectionOf(name));
        if (!section.Exists())
        {
            throw new FormatException(
                $"There is no shard map {name}. Create it with `sampan shards create {name}` and call "
                + $"AddSampanServices before AddShardedNpgsql, or write the section {section.Path} in "
                + "appsettings.json.");
        }

        CheckSettings(section, ["Count", "Servers", "Places", "Databases", "MoveTimeout", "IdleConnectionsMax"]);
        var count = ReadNumber(section.GetSection("Count"), CountMax);
        var servers = ReadServers(section.GetSection("Servers"));
        var places = ReadPlaces(section.GetSection("Places"), count, servers);
        string[] shards = count is null
            ? [.. places.Keys.Order(StringComparer.Ordinal)]
            : [.. Enumerable.Range(0, count.Value).Select(number => number.ToString(CultureInfo.InvariantCulture))];
        for (var i = 0; i < shards.Length; i++)
        {
            if (places.TryAdd(shards[i], [servers.Keys.ElementAt(i % servers.Count)]) && needsAllPlaces)
            {
                throw new FormatException(
                    $"{section.Path}:Places:{i} is missing; each of the {count} shards needs a server, and Count "
                    + "must never change.");
            }
        }

        var map = new ShardMap
        {
            Name = name,
            Count = count,
            Servers = servers,
            Shards = shards,
            Places = places,
            Databases = section.GetSection("Databases").GetChildren().ToDictionary(
                database => database.Key.ToLowerInvariant(),
                database => database.Value?.Trim() ?? string.Empty,
                StringComparer.Ordinal),
            MoveTimeout = ReadTimeout(section.GetSection("MoveTimeout")),
            IdleConnectionsMax = ReadNumber(section.GetSection("IdleConnectionsMax"), ConnectionsMax),
            Marks = new MapMarks(name, configuration),
        };
        CheckDatabases(map);
        return map;
    }

    private static int? ReadNumber(IConfigurationSection setting, int max) => setting.Value is null ? null
        : int.TryParse(setting.Value, CultureInfo.InvariantCulture, out var number) && number > 0 && number <= max
            ? number
            : throw Wrong(setting, $"a number from 1 to {max}");

    private static SortedDictionary<string, string> ReadServers(IConfigurationSection section)
    {
        var servers = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var server in section.GetChildren())
        {
            if (!ConfigurationKeys.IsName(server.Key.ToLowerInvariant()))
            {
                throw new FormatException(
                    $"{server.Path} has an invalid name; a server name can contain only a to z, 0 to 9 and hyphens.");
            }

            servers[server.Key.ToLowerInvariant()] = Parse(server.Path, server.Value).Host is { Length: > 0 }
                ? server.Value ?? string.Empty
                : throw new FormatException($"{server.Path} has no Host; write it as in Host=10.0.0.1;Port=5432.");
        }

        return servers.Count is > 0 and <= ServersMax
            ? servers
            : throw new FormatException($"{section.Path} has {servers.Count} servers; it must have 1 to {ServersMax}.");
    }

    private static Dictionary<string, string[]> ReadPlaces(
        IConfigurationSection section, int? count, SortedDictionary<string, string> servers)
    {
        var places = new Dictionary<string, string[]>(StringComparer.Ordinal);
        foreach (var place in section.GetChildren())
        {
            var named = (place.Value ?? string.Empty).ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);
            places[ShardOf(place, count)] = named.Length <= 2 && named.All(servers.ContainsKey)
                ? named
                : throw Wrong(place, $"one of the servers {string.Join(", ", servers.Keys)}");
        }

        return count is not null || places.Count <= TenantsMax
            ? places
            : throw new FormatException($"{section.Path} has {places.Count} tenants; the limit is {TenantsMax}.");
    }

    private static string ShardOf(IConfigurationSection place, int? count)
    {
        if (count is null)
        {
            return IsTenant(place.Key)
                ? place.Key.ToLowerInvariant()
                : throw new FormatException(
                    $"{place.Path} has an invalid name; a tenant name can contain only a to z, 0 to 9, dots, hyphens "
                    + "and underscores.");
        }

        return int.TryParse(place.Key, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number < count
                ? number.ToString(CultureInfo.InvariantCulture)
                : throw new FormatException(
                    $"{place.Path} is not a shard; with Count {count}, the shards are 0 to {count - 1}.");
    }

    private static void CheckDatabases(ShardMap map)
    {
        var path = $"{ShardMap.SectionOf(map.Name)}:Databases";
        if (map.Databases.Keys.FirstOrDefault(shard => !map.Places.ContainsKey(shard)) is { } unknown)
        {
            throw new FormatException($"{path}:{unknown} is not a shard; add it to Places, or remove it.");
        }

        var owners = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var shard in map.Shards)
        {
            var database = map.DatabaseOf(shard);
            if (Encoding.UTF8.GetByteCount(database) is 0 or > DatabaseBytesMax
                || database is "postgres" or "template0" or "template1")
            {
                throw new FormatException(
                    $"The database of {shard} is \"{database}\"; its name must have 1 to {DatabaseBytesMax} bytes, and "
                    + $"must not be one of PostgreSQL's own. {path}:{shard} gives it another name.");
            }

            if (!owners.TryAdd(database, shard))
            {
                throw new FormatException(
                    $"{owners[database]} and {shard} both have the database {database}. Each shard needs a name of "
                    + "its own, also on different servers: rename one of the databases.");
            }
        }
    }

    private static TimeSpan ReadTimeout(IConfigurationSection setting)
    {
        var time = Quantities.ParseDuration(setting.Value ?? "10s") ?? TimeSpan.Zero;
        return time > TimeSpan.Zero && time <= _moveTimeoutMax
            ? time
            : throw Wrong(setting, "a time like 30s or 00:00:30, above 0 and at most an hour");
    }
}
