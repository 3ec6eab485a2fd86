using System.Text;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Claims;
using Sampan.Earlier;
using Sampan.Protocol.Auth;
using Sampan.Queue.Delays;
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

    /// <summary>The configuration documents that it reads, apart from its own and <c>shared</c>.</summary>
    public IReadOnlyList<string> Documents { get; init; } = [];

    /// <summary>The sagas that it runs, starts or signals.</summary>
    public IReadOnlyList<string> Sagas { get; init; } = [];

    /// <summary>Its schedulers, apart from the default one.</summary>
    public IReadOnlyList<string> Schedulers { get; init; } = [];

    /// <summary>The beginnings of the names of its locks, apart from its own name.</summary>
    public IReadOnlyList<string> Locks { get; init; } = [];

    /// <summary>The beginning of the names of its topics and consumer groups.</summary>
    public string TopicPrefix { get; init; } = string.Empty;

    /// <summary>The user that gets the role.</summary>
    public string User { get; init; } = Service;

    /// <summary>The name of the role. Each environment has its own, such as <c>orders+staging-@/staging</c>.</summary>
    public string Role
    {
        get
        {
            if (Scope.IsDefaultEnvironment)
            {
                return Service;
            }

            // Neither a service nor a topic prefix can contain these separators.
            return TopicPrefix.Length == 0 ? $"{Service}@{Root}" : $"{Service}+{TopicPrefix}@{Root}";
        }
    }

    private NameScope Scope => new(Root, TopicPrefix, Service);

    private AlarmKeys Alarms => new(Root);

    /// <summary>Returns why these rights cannot be granted, as a sentence; null if they can.</summary>
    public string? FindMistake()
    {
        if (Service is "root")
        {
            return "SERVICE is 'root'; that is the role of administrators.";
        }

        if (Keys.Contains(string.Empty, StringComparer.Ordinal))
        {
            return "--keys is empty; give it a prefix.";
        }

        if (Locks.Concat(Schedulers).Contains(string.Empty, StringComparer.Ordinal))
        {
            return "--lock or --scheduler is empty; give it a name.";
        }

        string[] names =
        [
            .. Handled.SelectMany(one => one.Split(':', 2)), .. Sent, .. Maps, .. Documents, .. Sagas, Service,
            $"{TopicPrefix}a",
        ];
        return Array.Find(names, name => !IsName(name)) is { } wrong
            ? $"A name is '{PlainText.Name(wrong)}'; names have only letters, digits, dots, hyphens and underscores."
            : null;
    }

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

    private static bool IsName(string name) =>
        name.Length > 0 && name.All(one => char.IsAsciiLetterOrDigit(one) || one is '.' or '_' or '-');

    // A key that is needed for both reading and writing appears once.
    private IEnumerable<(string Key, bool IsPrefix, Permission.Types.Type Type)> List() => ListOfServices()
        .Concat(ListOfDocuments()).Concat(ListOfMessages())
        .GroupBy(right => (right.Key, right.IsPrefix), right => right.Type)
        .Select(same => (same.Key.Key, same.Key.IsPrefix, same.Distinct().Count() > 1 ? Readwrite : same.First()));

    private IEnumerable<(string Key, bool IsPrefix, Permission.Types.Type Type)> ListOfServices()
    {
        DeclaredName[] names =
        [
            new(DeclaredName.Lock, Service),
            new(DeclaredName.Scheduler, Scope.SchedulerOf(Service)),
            .. Schedulers.Select(name => new DeclaredName(DeclaredName.Scheduler, name)),
            .. Sagas.Select(name => new DeclaredName(DeclaredName.Saga, name)),
        ];
        string[] written =
        [
            $"{Root}/services/{Service}/", DeclaredName.ClaimsOf(Root, Service),
            DeclaredName.ClaimsOf(Root, DeclaredName.ClaimantOf(User)),
            .. names.SelectMany(name => name.PrefixesIn(Root)),
            .. Locks.Append($"{Service}/").Select(name => $"{Root}/locks/{DeclaredName.Escape(name)}"),
            .. Keys.Append(Scope.CachePrefix).Select(prefix => $"/sampan/kv/{prefix}"),

            // Services share these on purpose, and choose their names at run time.
            $"{Root}/quotas/", $"/sampan/kv/{Root}/quotas/", $"{Root}/locks/quota:",
        ];
        return
        [
            ($"{Root}/services/", true, Read), ($"{Root}/disabled/", true, Read), ($"{Root}/restored", false, Read),
            (EarlierJobs.KeyIn(Root), false, Read),
            .. written.Select(prefix => (prefix, true, Readwrite)),

            // A service chooses the names of its alarms at run time. Their texts can quote its data.
            (Alarms.Items, true, Write),
            .. names.SelectMany(name => name.AlarmsIn(Root)).Select(prefix => (prefix, true, Read)),
        ];
    }

    private IEnumerable<(string Key, bool IsPrefix, Permission.Types.Type Type)> ListOfDocuments()
    {
        yield return ($"{Root}/applied/{Service}/", true, Readwrite);
        foreach (var document in Documents.Append("shared").Append(Service))
        {
            yield return ($"{Root}/config/{document}/", true, Read);
        }

        // The readers of a shard map report their release under the name of its document.
        foreach (var document in Documents.Where(name => name.StartsWith("shards-", StringComparison.Ordinal)))
        {
            yield return ($"{Root}/applied/{document}/", true, Readwrite);
        }

        foreach (var map in Maps)
        {
            yield return ($"{Root}/config/shards-{map}/", true, Readwrite);
            yield return ($"{Root}/applied/shards-{map}/", true, Readwrite);

            // A change of a tenant waits until all instances use it.
            yield return ($"{Root}/applied/", true, Read);
        }
    }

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

            // Names can have dots, so a prefix would also cover other topics, and those of the group GROUP.eu.
            foreach (var suffix in (string[])[DeadLetters.RetrySuffix, DeadLetters.Suffix])
            {
                yield return ($"/sampan/messages/{topic}.{group}{suffix}", false, Readwrite);
                yield return ($"/sampan/topics/{topic}.{group}{suffix}", false, Write);
            }

            yield return (Alarms.ItemsOf(AlarmKeys.NameOf($"handlers.{topic}.{group}")), true, Read);
            yield return ($"/sampan/consumers/{group}", false, Write);
            yield return ($"/sampan/environments/{group}/", true, Readwrite);
            yield return ($"/sampan/skips/{group}/", true, Readwrite);

            // A consumer deletes the first key to check its permission.
            yield return ($"{Root}/locks/handover.{group}.", false, Readwrite);
            yield return ($"{Root}/locks/handover.{group}.{topic}", true, Readwrite);
            yield return ($"/sampan/kv/{NameScope.Inbox}{topic}.{group}/", true, Readwrite);
            yield return ($"/sampan/kv/{NameScope.GroupRecordsOf(NameScope.Inbox, topic)}", true, Readwrite);
        }

        if (Sent.Count + Handled.Count > 0)
        {
            yield return ("/sampan/messages/sampan.delayed", false, Write);
        }
    }
}
