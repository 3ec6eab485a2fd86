using Sampan.Base;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Writes;

/// <summary>
/// Frees the space of expired keys, which it finds with an index by time. Reads and conditions do not depend on it.
/// </summary>
/// <remarks>
/// Each key that expires has an entry in the index. An entry can outlive its key, because a put does not read the
/// previous value and a move does not search the index. So the time in the value decides.
/// </remarks>
internal sealed class KeyExpiry(RegionKeys keys, PendingChanges pending)
{
    /// <summary>Encodes the command. With 0 keys, it only advances the time of the region.</summary>
    public static byte[] Encode(int keysMax)
    {
        var body = new ByteWriter();
        body.Int32(keysMax);
        return RegionFormat.Command(RegionCommandKind.Expire, body);
    }

    /// <summary>Changes the entry of a key from one time to another; 0 stands for no entry.</summary>
    public void Move(RegionState state, ReadOnlySpan<byte> key, long fromTicks, long toTicks)
    {
        if (fromTicks != toTicks && fromTicks != 0)
        {
            pending.Delete(keys.Expiry(fromTicks, key));
        }

        if (fromTicks != toTicks && toTicks != 0)
        {
            pending.Put(keys.Expiry(toTicks, key), default);
            state.NextExpiryTicks = state.NextExpiryTicks == 0 ? toTicks : Math.Min(state.NextExpiryTicks, toTicks);
        }
    }

    /// <summary>Executes the command. The status is <c>Done</c> if it has removed an entry.</summary>
    public RegionResult Apply(RegionState state, ReadOnlyMemory<byte> body)
    {
        var keysMax = Math.Min(new ByteReader(body).Int32(), RegionLimits.KeysMax);
        if (keysMax <= 0 || state.NextExpiryTicks == 0 || state.NextExpiryTicks > state.TimeTicks)
        {
            return new RegionResult { Status = RegionStatus.Unchanged };
        }

        // The search begins after the entries that were deleted, which the storage would have to skip.
        var rest = KeyRange.Between(keys.Expiry(state.NextExpiryTicks, []), keys.AllRows.Start);
        var entries = pending.Find(rest, keysMax + 1);
        var (removed, bytes) = (0, 0L);
        state.NextExpiryTicks = 0;
        foreach (var entry in entries)
        {
            var (timeTicks, key) = RegionKeys.ExpiryOf(entry);
            if (timeTicks > state.TimeTicks || removed == keysMax || bytes > RegionLimits.BytesMax)
            {
                state.NextExpiryTicks = timeTicks;
                break;
            }

            var stored = keys.Key(key.Span);
            if (pending.TryRead(stored, out var value) && StoredValue.Decode(value).ExpiresTicks == timeTicks)
            {
                pending.Delete(stored);
            }

            pending.Delete(entry);
            (removed, bytes) = (removed + 1, bytes + value.Length);
        }

        return new RegionResult { Status = removed > 0 ? RegionStatus.Done : RegionStatus.Unchanged };
    }
}
