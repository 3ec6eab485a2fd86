using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Health;
using Sampan.Machine;
using Sampan.Model;

namespace Sampan.Guarding;

/// <summary>Compares a state with those of the other members, through <see cref="Question.State"/>.</summary>
internal sealed class ReplicaComparison(StoreQuestions questions)
{
    private const int PartBytes = 256 * 1024;
    private const int HeaderBytes = 1 + SHA256.HashSizeInBytes;

    // Whether the release of a store knows the question, and so the reload entries, by its last answer.
    private readonly ConcurrentDictionary<ulong, bool> _canReload = new();

    /// <summary>Answers with the hash and a part of the JSON, if the latest check has the wanted index.</summary>
    public static byte[] Answer(ByteReader question, Func<GroupId, StateCheck?> find)
    {
        var (check, index) = (find(new GroupId(question.UInt64())), question.UInt64());
        if (check is not { Json.IsEmpty: false } || check.Index != index)
        {
            return [0];
        }

        var rest = check.Json.Span[(int)Math.Min(question.UInt32(), check.Json.Length)..];
        return [1, .. check.Hash.Span, .. rest[..Math.Min(rest.Length, PartBytes)]];
    }

    /// <summary>Whether all these stores know reload entries; null if that depends on a silent store.</summary>
    public async Task<bool?> CanReloadAsync(ulong[] stores, CancellationToken cancellation)
    {
        var unsure = Array.FindAll(stores, store => !_canReload.GetValueOrDefault(store));
        var answers = await AskAsync(unsure, group: default, index: 0, offset: 0, cancellation).ConfigureAwait(false);
        return answers.Values.Any(answer => answer.Length == 0) ? false : answers.Count == unsure.Length ? true : null;
    }

    /// <summary>Compares the latest check of a group, and tells the group the result.</summary>
    public async Task CompareAsync(GuardedGroup group, ulong[] others, CancellationToken cancellation)
    {
        if (group.Latest.Check is not { Index: > 0, Json.IsEmpty: false } check)
        {
            return;
        }

        var answers = await AskAsync(others, group.Id, check.Index, uint.MaxValue, cancellation).ConfigureAwait(false);
        var hashes = answers.Where(answer => answer.Value.Length >= HeaderBytes).ToLookup(
            answer => Convert.ToHexString(answer.Value.AsSpan(1..HeaderBytes)),
            answer => answer.Key,
            StringComparer.Ordinal);
        var isComplete = hashes.Sum(stores => stores.Count()) == others.Length;
        var own = Convert.ToHexString(check.Hash.Span);
        foreach (var stores in hashes.ExceptBy([own], one => one.Key, StringComparer.Ordinal)
            .OrderByDescending(stores => stores.Count()))
        {
            // Equal states can have different bytes, for example during an upgrade that adds a property.
            if (!check.Differences.ContainsKey(stores.Key)
                && await FetchAsync(stores.First(), group.Id, check.Index, cancellation).ConfigureAwait(false)
                is { IsEmpty: false } json)
            {
                check.Differences[stores.Key] = check.FindDifference(json);
            }

            isComplete &= check.Differences.TryGetValue(stores.Key, out var path);
            if (path is not null)
            {
                var isOutvoted = 2 * stores.Count() > others.Length + 1;
                var text = $"After entry {check.Index}, the state differs from that of store "
                    + $"{string.Join(" and ", stores.Order())} at {path}. A command is not deterministic, or a read "
                    + "has changed the state. Correct the application, and then readmit "
                    + (isOutvoted ? "this store." : "the stores whose state is wrong.");
                group.OnCompared(check, (text, isOutvoted), isComplete || isOutvoted);
                return;
            }
        }

        group.OnCompared(check, difference: null, isComplete);
    }

    // Returns no bytes if the store has replaced that check meanwhile.
    private async Task<ReadOnlyMemory<byte>> FetchAsync(
        ulong store, GroupId group, ulong index, CancellationToken cancellation)
    {
        var json = new ArrayBufferWriter<byte>();
        while ((await AskAsync([store], group, index, (uint)json.WrittenCount, cancellation).ConfigureAwait(false))
            .GetValueOrDefault(store) is { Length: >= HeaderBytes } answer)
        {
            json.Write(answer.AsSpan(HeaderBytes));
            if (answer.Length < HeaderBytes + PartBytes)
            {
                var isIntact = answer.AsSpan(1..HeaderBytes).SequenceEqual(SHA256.HashData(json.WrittenSpan));
                return isIntact ? json.WrittenMemory : default;
            }
        }

        return default;
    }

    private async Task<Dictionary<ulong, byte[]>> AskAsync(
        ulong[] stores, GroupId group, ulong index, uint offset, CancellationToken cancellation)
    {
        byte[] body = [.. StoreQuestions.Encode(group.Value, index), .. BitConverter.GetBytes(offset)];
        var answers = await questions.AskAsync(stores, Question.State, body, cancellation).ConfigureAwait(false);
        foreach (var (store, answer) in answers)
        {
            _canReload[store] = answer.Length > 0;
        }

        return answers;
    }
}
