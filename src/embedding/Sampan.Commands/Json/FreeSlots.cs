using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Sampan.Json;

/// <summary>
/// Reads and restores the free slots of a <see cref="Dictionary{TKey, TValue}"/> or a <see cref="HashSet{T}"/>. A new
/// key takes the slot of the key that was removed last, so these slots decide the future order. JSON omits them, and
/// no public member shows them.
/// </summary>
internal sealed class FreeSlots
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private const DynamicallyAccessedMemberTypes Needed =
        DynamicallyAccessedMemberTypes.NonPublicFields | DynamicallyAccessedMemberTypes.NonPublicNestedTypes;

    // A free entry holds this number minus the position of the next free entry.
    private const int ListMark = -3;

    private readonly FieldInfo _entries;
    private readonly FieldInfo _used;
    private readonly FieldInfo _firstFree;
    private readonly FieldInfo _freeCount;
    private readonly FieldInfo _next;
    private readonly MethodInfo _clear;
    private readonly MethodInfo _reserve;
    private readonly MethodInfo _add;

    private FreeSlots(FieldInfo[] fields, MethodInfo[] methods)
    {
        (_entries, _used, _firstFree, _freeCount, _next) = (fields[0], fields[1], fields[2], fields[3], fields[4]);
        (_clear, _reserve, _add) = (methods[0], methods[1], methods[2]);
    }

    /// <summary>
    /// Returns the access for a type; null for another collection, or for an unknown version of .NET.
    /// </summary>
    [DynamicDependency(Needed, typeof(Dictionary<,>))]
    [DynamicDependency(Needed, typeof(HashSet<>))]
    [DynamicDependency("Add", typeof(Dictionary<,>))]
    [DynamicDependency("Add", typeof(HashSet<>))]
    [DynamicDependency("Clear", typeof(Dictionary<,>))]
    [DynamicDependency("Clear", typeof(HashSet<>))]
    [DynamicDependency("EnsureCapacity", typeof(Dictionary<,>))]
    [DynamicDependency("EnsureCapacity", typeof(HashSet<>))]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The dependencies keep the members.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The dependencies keep the members.")]
    public static FreeSlots? Of(Type type)
    {
        var open = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        if (open != typeof(Dictionary<,>) && open != typeof(HashSet<>))
        {
            return type.BaseType is { } parent ? Of(parent) : null;
        }

        var entries = type.GetField("_entries", Members);
        FieldInfo?[] fields =
        [
            entries, type.GetField("_count", Members), type.GetField("_freeList", Members),
            type.GetField("_freeCount", Members),
            entries?.FieldType.GetElementType()?.GetField("next", Members | BindingFlags.IgnoreCase),
        ];
        MethodInfo?[] methods = [type.GetMethod("Clear"), type.GetMethod("EnsureCapacity"), type.GetMethod("Add")];
        return Array.IndexOf(fields, null) < 0 && Array.IndexOf(methods, null) < 0
            ? new FreeSlots([.. fields.OfType<FieldInfo>()], [.. methods.OfType<MethodInfo>()])
            : null;
    }

    /// <summary>Returns the free slots, in the order in which new keys take them.</summary>
    public int[] Read(IEnumerable collection)
    {
        if (_freeCount.GetValue(collection) is not int count || count == 0
            || _entries.GetValue(collection) is not Array entries)
        {
            return [];
        }

        var slots = new int[count];
        for (var (i, slot) = (0, _firstFree.GetValue(collection) as int? ?? 0); i < count; i++)
        {
            slots[i] = slot;
            slot = ListMark - (_next.GetValue(entries.GetValue(slot)) as int? ?? 0);
        }

        return slots;
    }

    /// <summary>Fills a collection again, and leaves these slots free. Does nothing if they do not fit it.</summary>
    public void Restore(IEnumerable collection, int[] slots)
    {
        var map = collection as IDictionary;
        object?[] keys = [.. (map?.Keys ?? collection).Cast<object?>()];
        object?[] values = [.. map?.Values.Cast<object?>() ?? []];
        var marks = new int[keys.Length + slots.Length];
        for (var i = 0; i < slots.Length; i++)
        {
            if ((uint)slots[i] >= marks.Length || marks[slots[i]] != 0)
            {
                return;
            }

            marks[slots[i]] = ListMark - (i + 1 < slots.Length ? slots[i + 1] : -1);
        }

        _clear.Invoke(collection, []);
        _reserve.Invoke(collection, [marks.Length]);
        for (var (slot, item) = (0, 0); slot < marks.Length; slot++)
        {
            if (marks[slot] == 0)
            {
                _add.Invoke(collection, map is null ? [keys[item++]] : [keys[item], values[item++]]);
            }
            else if (_entries.GetValue(collection) is Array entries)
            {
                var entry = entries.GetValue(slot);
                _next.SetValue(entry, marks[slot]);
                entries.SetValue(entry, slot);
                _used.SetValue(collection, slot + 1);
            }
        }

        _firstFree.SetValue(collection, slots[0]);
        _freeCount.SetValue(collection, slots.Length);
    }
}
