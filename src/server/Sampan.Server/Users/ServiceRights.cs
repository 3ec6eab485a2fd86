using System.Text;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Protocol.Auth;
using static Sampan.Protocol.Auth.Permission.Types.Type;

namespace Sampan.Server.Users;

/// <summary>Lists the permissions that a .NET service needs.</summary>
/// <param name="Service">The name of the service.</param>
/// <param name="Root">The beginning of its etcd keys.</param>
internal sealed record ServiceRights(string Service, string Root)
{
    /// <summary>The topics that it sends to.</summary>
    public IReadOnlyList<string> Sent { get; init; } = [];

    /// <summary>The topics that it handles, each with an optional <c>:GROUP</c>.</summary>
    public IReadOnlyList<string> Handled { get; init; } = [];

    /// <summary>Its prefixes in the key-value store.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The shard maps whose tenants it changes.</summary>
    public IReadOnlyList<string> Maps { get; init; } = [];

    /// <summary>The beginning of the names of its topics and consumer groups.</summary>
    public string TopicPrefix { get; init; } = string.Empty;

    /// <summary>Returns why these rights cannot be granted, as a sentence; null if they can.</summary>
    public string? FindMistake() =>
        Service is "root" ? "SERVICE is 'root'; that is the role of administrators."
        : Keys.Contains(string.Empty, StringComparer.Ordinal) ? "--keys is empty; give it a prefix."
        : Handled.SelectMany(one => one.Split(':', 2)).Concat(Sent).Concat(Maps)
            .Append(Service).Append($"{TopicPrefix}a").FirstOrDefault(name => name.Length == 0
                || !name.All(one => char.IsAsciiLetterOrDigit(one) || one is '.' or '_' or '-')) is { } wrong
            ? $"A name is '{PlainText.Name(wrong)}'; names have only letters, digits, dots, hyphens and underscores."
        : null;

    /// <summary>Returns the permissions to grant to a role that already has some.</summary>
    public IEnumerable<Permission> ListMissing(IEnumerable<Permission> granted)
    {
        foreach (var (key, isPrefix, type) in List())
        {
            // A grant replaces the permission for the same range. UTF-8 has no byte 0xFF.
            var bytes = Encoding.UTF8.GetBytes(key);
            var begin = ByteString.CopyFrom(bytes);
            var end = isPrefix ? ByteString.CopyFrom([.. bytes[..^1], (byte)(bytes[^1] + 1)]) : ByteString.Empty;
            var before = granted.FirstOrDefault(one => one.Key.Equals(begin) && one.RangeEnd.Equals(end))?.PermType;
            if (before != type && before != Readwrite)
            {
                yield return new() { Key = begin, RangeEnd = end, PermType = before is null ? type : Readwrite };
            }
        }
    }

    // A key that is needed for both reading and writing appears once.
    private IEnumerable<(string Key, bool IsPrefix, Permission.Types.Type Type)> List() => ListOfServices()
        .Concat(ListOfMessages())
        .GroupBy(right => (right.Key, right.IsPrefix), right => right.Type)
        .Select(same => (same.Key.Key, same.Key.IsPrefix, same.Distinct().Count() > 1 ? Readwrite : same.First()));

    private IEnumerable<(string Key, bool IsPrefix, Permission.Types.Type Type)> ListOfServices() =>
    [
        ($"{Root}/config/", true, Read), ($"{Root}/disabled/", true, Read), ($"{Root}/restored", false, Read),
        ($"{Root}/applied/", true, Read), ($"{Root}/applied/{Service}/", true, Readwrite),
        ($"{Root}/applied/shards-", true, Readwrite),
        ($"{Root}/services/", true, Read), ($"{Root}/services/{Service}/", true, Readwrite),
        .. from part in (string[])["alarms", "jobs", "locks", "quotas", "sagas"]
           select ($"{Root}/{part}/", true, Readwrite),
        .. Maps.Select(map => ($"{Root}/config/shards-{map}/", true, Readwrite)),
        .. Keys.Select(prefix => ($"/sampan/kv/{prefix}", true, Readwrite)),
    ];

    private IEnumerable<(string Key, bool IsPrefix, Permission.Types.Type Type)> ListOfMessages()
    {
        foreach (var topic in Sent.Select(topic => TopicPrefix + topic))
        {
            yield return ($"/sampan/messages/{topic}", false, Write);
        }

        foreach (var parts in Handled.Select(handled => handled.Split(':')))
        {
            var (topic, group) = (TopicPrefix + parts[0], TopicPrefix + (parts.ElementAtOrDefault(1) ?? Service));
            yield return ($"/sampan/messages/{topic}", false, Read);
            yield return ($"/sampan/messages/{topic}.{group}.", true, Readwrite);
            yield return ($"/sampan/topics/{topic}.{group}.", true, Write);
            yield return ($"/sampan/consumers/{group}", false, Write);
            yield return ($"/sampan/environments/{group}/", true, Readwrite);
            yield return ($"/sampan/skips/{group}/", true, Readwrite);
        }

        if (Sent.Count + Handled.Count > 0)
        {
            yield return ("/sampan/messages/sampan.delayed", false, Write);
        }
    }
}
