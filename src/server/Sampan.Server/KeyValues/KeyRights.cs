using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Queue.Outbox;
using Sampan.Regions;
using Sampan.Server.Queue;

namespace Sampan.Server.KeyValues;

/// <summary>
/// Checks the rights of callers when etcd's users are enabled. A key needs the permission for the same key in etcd,
/// behind <see cref="Prefix"/>; everything else needs the role <c>root</c>. Refusals are <see cref="GrpcException"/>s.
/// </summary>
internal sealed class KeyRights(GrpcUsers users, TimeProvider time)
{
    /// <summary>The beginning of the keys in the permissions of roles.</summary>
    public const string Prefix = "/sampan/kv/";

    private const string NeedsRoot = "permission denied: this needs the role root";

    private static readonly byte[] _prefix = [.. "/sampan/kv/"u8];

    // A write across regions raises their revisions to the one that its caller names. Restores and rescues set
    // revisions to the time in microseconds, so this limit leaves room for them, and rises faster than any revision.
    private ulong RevisionMax => 2 * (ulong)Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds()) * 1000;

    /// <summary>Returns why a user of <see cref="LimitedUserOf"/> may not send a request; null if it may.</summary>
    public string? ObjectionTo(AuthUser? user, GroupId group, ReadOnlyMemory<byte> request, bool isCommand) =>
        user is null ? null
        : !KeyValuePart.Has(group) ? NeedsRoot
        : RequestedKeys.Of(group, request, isCommand, RevisionMax) is { } keys
            ? ObjectionTo(user, keys) ?? ObjectionToTopics(user, request)
        : RequestedKeys.Of(group, request, isCommand) is null ? NeedsRoot
        : $"{NeedsRoot}, because the write has a revision above {RevisionMax}";

    /// <summary>Returns the user of a checked call; null if the caller may do everything.</summary>
    public static AuthUser? LimitedUserOf(GrpcCall call) =>
        call.Caller is AuthUser { IsRoot: false } user ? user : null;

    /// <summary>Returns the answer to a request as a user of <see cref="LimitedUserOf"/> may see it.</summary>
    public static ByteString Cut(AuthUser? user, ulong group, ByteString request, ByteString answer) => user is null
        ? answer
        : UnsafeByteOperations.UnsafeWrap(
            new VisibleKeys(ListPermitted(user)).Cut(new GroupId(group), request.Memory, answer.Memory));

    /// <summary>The <see cref="CallerCheck"/> of methods that need a user.</summary>
    public async ValueTask<object?> RequireUserAsync(GrpcCall call) =>
        await users.FindAsync(call).ConfigureAwait(false);

    /// <summary>The <see cref="CallerCheck"/> of methods that need the role <c>root</c>.</summary>
    public async ValueTask<object?> RequireRootAsync(GrpcCall call)
    {
        var user = await users.FindAsync(call).ConfigureAwait(false);
        Refuse(call, user, user is { IsRoot: false } ? NeedsRoot : null);
        return user;
    }

    /// <summary>Checks a request to a group, and returns the user of <see cref="LimitedUserOf"/>.</summary>
    public AuthUser? Check(GrpcCall call, GroupId group, ReadOnlyMemory<byte> request, bool isCommand)
    {
        var user = LimitedUserOf(call);
        Refuse(call, user, ObjectionTo(user, group, request, isCommand));
        return user;
    }

    /// <summary>Refuses a user who may not use all these keys.</summary>
    public void Check(GrpcCall call, IEnumerable<RequestedKeys> keys)
    {
        var user = LimitedUserOf(call);
        Refuse(call, user, user is null ? null : ObjectionTo(user, keys));
    }

    /// <summary>
    /// Checks the present permissions of a call that has waited, and returns its user as <see cref="LimitedUserOf"/>
    /// does. A watch of a group without keys needs the role <c>root</c>.
    /// </summary>
    public async ValueTask<AuthUser?> CheckWatchAsync(GrpcCall call, KeyRange? keys)
    {
        if (await users.FindAsync(call).ConfigureAwait(false) is not { IsRoot: false } user)
        {
            return null;
        }

        Refuse(call, user, keys is { } read ? ObjectionTo(user, new RequestedKeys(read, IsWrite: false)) : NeedsRoot);
        return user;
    }

    /// <summary>Writes a request to the audit log.</summary>
    public void Audit(GrpcCall call, string kind, string subject, bool isFrequent = false) =>
        users.Audit.Requested((call.Caller as AuthUser)?.Name, call.Peer, kind, subject, isFrequent);

    /// <summary>Writes a denial to the audit log if there is an objection, and returns the objection.</summary>
    public string? AuditDenial(GrpcCall call, AuthUser? user, string? objection)
    {
        if (objection is not null)
        {
            users.Audit.Denied(user?.Name, call.Peer, call.Method);
        }

        return objection;
    }

    private void Refuse(GrpcCall call, AuthUser? user, string? objection)
    {
        if (AuditDenial(call, user, objection) is { } message)
        {
            throw new GrpcException(GrpcStatusCode.PermissionDenied, message);
        }
    }

    private static string? ObjectionTo(AuthUser user, IEnumerable<RequestedKeys> keys) =>
        keys.Select(wanted => ObjectionTo(user, wanted)).FirstOrDefault(objection => objection is not null);

    private static string? ObjectionTo(AuthUser user, in RequestedKeys wanted)
    {
        // Such a key could be a message for any topic.
        if (wanted.IsWrite && OutboxKeys.Contains(wanted.Keys.Start.Span))
        {
            return $"{NeedsRoot}, because the keys below {OutboxKeys.Prefix} are the messages of writes";
        }

        // The permissions of sequences also cover their records.
        var permitted = wanted.IsWrite ? user.Writes : user.Reads;
        var keys = SequenceKeys.SequencesOf(wanted.Keys) ?? wanted.Keys;
        if (permitted.Covers(InEtcd(keys)) || permitted.Covers(InEtcd(wanted.Keys)))
        {
            return null;
        }

        var action = wanted.IsWrite ? "write" : "read";
        return $"permission denied: the user may not {action} {Explain(keys)}";
    }

    private static string? ObjectionToTopics(AuthUser user, ReadOnlyMemory<byte> request) =>
        OutboxTopics.FindDenied(request, KafkaUsers.RightsOf(user)) is { } topic
            ? $"permission denied: the user may not send to the topic \"{topic}\"; its role needs the permission to "
                + $"write /sampan/messages/{topic}"
            : null;

    private static string Explain(in KeyRange keys)
    {
        var start = KeyText.Of(keys.Start.Span);
        var end = keys.IsUnbounded ? "on" : $"to \"{KeyText.Of(keys.End.Span)}\"";
        return !keys.IsUnbounded && keys.End.Span is [.. var key, 0] && key.SequenceEqual(keys.Start.Span)
            ? $"the key \"{start}\"; its role needs the permission for {Prefix}{start}"
            : $"all keys from \"{start}\" {end}; its role needs the permission for them behind {Prefix}";
    }

    private static IEnumerable<KeyRange> ListPermitted(AuthUser user)
    {
        var all = KeyRange.Prefix(_prefix);
        foreach (var range in user.Reads.Ranges.Concat(user.Writes.Ranges))
        {
            if (range.IsBeforeEnd(_prefix) && all.IsBeforeEnd(range.Start.Span))
            {
                var start = all.Contains(range.Start.Span) ? range.Start[_prefix.Length..] : default;
                var endsWithin = !range.IsUnbounded && all.Contains(range.End.Span);
                yield return endsWithin ? KeyRange.Between(start, range.End[_prefix.Length..]) : KeyRange.From(start);
            }
        }
    }

    private static KeyRange InEtcd(in KeyRange keys)
    {
        byte[] start = [.. _prefix, .. keys.Start.Span];
        return KeyRange.Between(
            start, keys.IsUnbounded ? KeyRange.Prefix(_prefix).End : (byte[])[.. _prefix, .. keys.End.Span]);
    }
}
