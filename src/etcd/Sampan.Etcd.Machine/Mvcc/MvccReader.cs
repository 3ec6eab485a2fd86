using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Mvcc;

/// <summary>
/// Reads both trees at one point in time, for the store and for views. The current tree contains the live version of
/// each key. The history tree contains the superseded versions and the tombstones.
/// </summary>
internal readonly struct MvccReader
{
    private readonly IKvReader _current;
    private readonly IKvReader _history;
    private readonly long _revision;
    private readonly long _compactRevision;

    /// <summary>Creates a reader for trees whose newest change has this revision.</summary>
    public MvccReader(IKvReader current, IKvReader history, long revision, long compactRevision)
    {
        _current = current;
        _history = history;
        _revision = revision;
        _compactRevision = compactRevision;
    }

    /// <summary>Returns whether a revision is readable; 0 or less is the current one.</summary>
    public MvccStatus Check(long revision) =>
        revision > _revision ? MvccStatus.FutureRevision
        : revision > 0 && revision < _compactRevision ? MvccStatus.Compacted
        : MvccStatus.Ok;

    /// <summary>Reads a page of a range and counts the whole range.</summary>
    public MvccStatus Range(in KeyRange range, long revision, long limit, List<KeyVersion> into, out long count)
    {
        count = 0;
        var status = Check(revision);
        if (status != MvccStatus.Ok || range.IsEmpty)
        {
            return status;
        }

        if (revision > 0 && revision < _revision)
        {
            count = WalkOld(range, revision, limit, into);
            return MvccStatus.Ok;
        }

        count = _current.CountOf(range);
        var wanted = limit > 0 ? Math.Min(limit, count) : count;
        if (wanted == 0)
        {
            return MvccStatus.Ok;
        }

        var cursor = _current.OpenCursor();
        cursor.Seek(range.Start.Span);
        for (var taken = 0L; taken < wanted; taken++)
        {
            into.Add(VersionRecord.Decode(cursor.Key, cursor.Value));
            if (taken + 1 < wanted)
            {
                cursor.Next();
            }
        }

        return MvccStatus.Ok;
    }

    /// <summary>Counts a range.</summary>
    public MvccStatus Count(in KeyRange range, long revision, out long count)
    {
        count = 0;
        var status = Check(revision);
        if (status == MvccStatus.Ok && !range.IsEmpty)
        {
            count = revision > 0 && revision < _revision
                ? WalkOld(range, revision, limit: 0, into: null)
                : _current.CountOf(range);
        }

        return status;
    }

    /// <summary>
    /// Calculates a checksum (CRC-32C) of all versions up to a revision, without those that compaction deletes. The
    /// result does not depend on the progress of the compaction.
    /// </summary>
    public MvccStatus HashKv(long revision, out uint hash)
    {
        hash = 0;
        var status = Check(revision);
        if (status != MvccStatus.Ok)
        {
            return status;
        }

        var upTo = revision > 0 ? revision : _revision;
        var crc = 0u;
        Span<byte> numbers = stackalloc byte[16];
        BinaryPrimitives.WriteInt64LittleEndian(numbers, upTo);
        BinaryPrimitives.WriteInt64LittleEndian(numbers[8..], _compactRevision);
        crc = Crc32C.Append(crc, numbers);
        foreach (var version in Versions(upTo))
        {
            BinaryPrimitives.WriteInt32LittleEndian(numbers, version.Key.Length);
            crc = Crc32C.Append(crc, numbers[..4]);
            crc = Crc32C.Append(crc, version.Key.Span);
            crc = Crc32C.Append(crc, version.Record.Span);
        }

        hash = crc;
        return MvccStatus.Ok;
    }

    /// <summary>Reads the oldest changes of a range from a revision on.</summary>
    public MvccStatus Changes(
        in KeyRange range, long since, ChangeLimits limits, List<KeyVersion> into, out long until)
    {
        until = Math.Max(since, _revision + 1);
        if (since < _compactRevision)
        {
            return MvccStatus.Compacted;
        }

        if (since <= _revision && !range.IsEmpty)
        {
            until = new ChangeSearch(range, since, until, limits).Run(_current, _history, into);
        }

        return MvccStatus.Ok;
    }

    // Iterates over the keys of a range at an old revision, and returns their number.
    private long WalkOld(in KeyRange range, long revision, long limit, List<KeyVersion>? into)
    {
        var count = 0L;
        var current = _current.OpenCursor();
        var old = _history.OpenCursor();
        current.Seek(range.Start.Span);
        old.Seek(HistoryKey.EncodeStart(range.Start.Span));
        while (TryTakeKey(current, old, out var taken) && range.IsBeforeEnd(taken.Key.Span))
        {
            var (key, liveRecord) = (taken.Key, taken.LiveRecord);
            var newest = liveRecord is { } live && VersionRecord.ModRevision(live.Span) <= revision
                ? live
                : NewestOld(old, key.Span, revision);
            SkipKey(old, key.Span);
            if (newest is not { } record || VersionRecord.IsTombstone(record.Span))
            {
                continue;
            }

            count++;
            if (into is not null && (limit <= 0 || count <= limit))
            {
                into.Add(VersionRecord.Decode(key, record));
            }
        }

        return count;
    }

    // Returns the smaller of the keys at both cursors. The cursor of the current tree moves on; that of the history
    // tree stays at the first version of the key.
    private static bool TryTakeKey(KvCursor live, KvCursor old, out TakenKey taken)
    {
        taken = default;
        if (!live.IsOnKey && !old.IsOnKey)
        {
            return false;
        }

        var oldKey = old.IsOnKey ? HistoryKey.Decode(old.Key) : default;
        if (live.IsOnKey && (!old.IsOnKey || live.Key.Span.SequenceCompareTo(oldKey.Span) <= 0))
        {
            taken = new TakenKey(live.Key, live.Value);
            live.Next();
        }
        else
        {
            taken = new TakenKey(oldKey, LiveRecord: null);
        }

        return true;
    }

    // Returns the newest superseded version of a key up to a revision. The cursor stays at any version of the key.
    private static ReadOnlyMemory<byte>? NewestOld(KvCursor old, ReadOnlySpan<byte> key, long revision)
    {
        if (!old.IsOnKey)
        {
            return null;
        }

        var seek = HistoryKey.Encode(key, revision);
        var first = old.Key;
        ReadOnlyMemory<byte>? newest = null;
        if (old.Seek(seek) && old.Key.Span.SequenceEqual(seek))
        {
            newest = old.Value;
        }
        else if ((old.IsOnKey ? old.Previous() : old.SeekLast())
            && HistoryKey.IsSameKey(old.Key.Span, seek))
        {
            newest = old.Value;
        }

        if (newest is null)
        {
            old.Seek(first.Span);
        }

        return newest;
    }

    private static void SkipKey(KvCursor old, ReadOnlySpan<byte> key)
    {
        if (old.IsOnKey && HistoryKey.Decode(old.Key).Span.SequenceCompareTo(key) <= 0)
        {
            old.Seek(HistoryKey.Encode(key, long.MaxValue));
        }
    }

    // Returns the versions in key order, and those of one key by ascending revision.
    private IEnumerable<HashedVersion> Versions(long upTo)
    {
        var live = _current.OpenCursor();
        var old = _history.OpenCursor();
        live.Seek([]);
        old.Seek([]);
        while (TryTakeKey(live, old, out var taken))
        {
            var (key, liveRecord) = (taken.Key, taken.LiveRecord);
            HashedVersion? kept = null;
            while (old.IsOnKey && HistoryKey.Decode(old.Key).Span.SequenceEqual(key.Span))
            {
                var version = new HashedVersion(key, old.Value);
                if (IsOlderThanKept(version))
                {
                    kept = version;
                }
                else
                {
                    foreach (var shown in Shown(kept, version, upTo))
                    {
                        yield return shown;
                    }

                    kept = null;
                }

                old.Next();
            }

            if (liveRecord is { } current)
            {
                var version = new HashedVersion(key, current);
                kept = IsOlderThanKept(version) ? null : kept;
                foreach (var shown in Shown(kept, version, upTo))
                {
                    yield return shown;
                }
            }
            else if (kept is { } last && IsKept(last.Record))
            {
                yield return last;
            }
        }
    }

    // Of the versions up to the compact revision, only the newest one counts, and only if it is not a tombstone.
    private bool IsOlderThanKept(in HashedVersion version) =>
        VersionRecord.ModRevision(version.Record.Span) <= _compactRevision;

    // A tombstone of the compact revision itself counts too, because a watch may still begin with this revision.
    private bool IsKept(ReadOnlyMemory<byte> record) =>
        !VersionRecord.IsTombstone(record.Span) || VersionRecord.ModRevision(record.Span) == _compactRevision;

    private IEnumerable<HashedVersion> Shown(HashedVersion? kept, HashedVersion version, long upTo)
    {
        if (kept is { } newest && IsKept(newest.Record))
        {
            yield return newest;
        }

        if (VersionRecord.ModRevision(version.Record.Span) <= upTo)
        {
            yield return version;
        }
    }

    private readonly record struct TakenKey(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? LiveRecord);

    private readonly record struct HashedVersion(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Record);
}
