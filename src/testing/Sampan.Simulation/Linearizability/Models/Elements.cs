using System.Collections;

namespace Sampan.Linearizability.Models;

/// <summary>
/// An immutable sequence of strings with value equality: the state of sets and queues. Each change copies it, so it is
/// for objects with some dozens of elements.
/// </summary>
internal sealed class Elements : IReadOnlyList<string>, IEquatable<Elements>
{
    private readonly string[] _items;
    private readonly int _hash;

    private Elements(string[] items)
    {
        _items = items;
        // FNV-1a over all characters, with a separator. Unlike the hash of a string, it is the same in every process.
        var hash = 2166136261u;
        foreach (var item in items)
        {
            foreach (var sign in item)
            {
                hash = (hash ^ sign) * 16777619u;
            }

            hash = (hash ^ char.MaxValue) * 16777619u;
        }

        _hash = (int)hash;
    }

    /// <summary>No elements.</summary>
    public static Elements Empty { get; } = new([]);

    /// <inheritdoc/>
    public int Count => _items.Length;

    /// <inheritdoc/>
    public string this[int index] => _items[index];

    /// <summary>Creates a sequence in the given order.</summary>
    public static Elements InOrder(IEnumerable<string> items) => new([.. items]);

    /// <summary>
    /// Returns a sorted sequence with an additional element; the same one if it contains the element.
    /// </summary>
    public Elements InsertSorted(string item)
    {
        var place = Array.BinarySearch(_items, item, StringComparer.Ordinal);
        return place < 0 ? InsertAt(~place, item) : this;
    }

    /// <summary>Returns a sequence with an additional element at the end.</summary>
    public Elements Append(string item) => InsertAt(_items.Length, item);

    /// <summary>Returns a sequence without the element at this position.</summary>
    public Elements RemoveAt(int place) => new([.. _items[..place], .. _items[(place + 1)..]]);

    /// <summary>Returns a sorted sequence without the element; the same one if it does not contain it.</summary>
    public Elements RemoveSorted(string item)
    {
        var place = Array.BinarySearch(_items, item, StringComparer.Ordinal);
        return place < 0 ? this : RemoveAt(place);
    }

    /// <inheritdoc/>
    public bool Equals(Elements? other) => other is not null && _hash == other._hash
        && _items.AsSpan().SequenceEqual(other._items);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Elements);

    /// <inheritdoc/>
    public override int GetHashCode() => _hash;

    /// <inheritdoc/>
    public IEnumerator<string> GetEnumerator() => ((IEnumerable<string>)_items).GetEnumerator();

    /// <inheritdoc/>
    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <inheritdoc/>
    public override string ToString() => $"[{string.Join(' ', _items)}]";

    private Elements InsertAt(int place, string item) => new([.. _items[..place], item, .. _items[place..]]);
}
