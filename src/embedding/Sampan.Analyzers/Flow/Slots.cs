namespace Sampan.Analyzers.Flow;

/// <summary>The variables of a function, or the parts of an object. It is an immutable value.</summary>
internal sealed class Slots : IEquatable<Slots>
{
    private readonly ImmutableDictionary<Slot, Value> _values;

    // Only the empty instance is shared by threads, and both are zero for it.
    private int? _hash;
    private int? _depth;

    private Slots(ImmutableDictionary<Slot, Value> values) => _values = values;

    public static Slots Empty { get; } = new(ImmutableDictionary<Slot, Value>.Empty);

    public bool IsEmpty => _values.IsEmpty;

    public IEnumerable<Value> Values => _values.Values;

    public int Depth => _depth ??= Values.Select(value => value.Depth).DefaultIfEmpty().Max();

    public Value? this[Slot slot] => _values.TryGetValue(slot, out var value) ? value : null;

    public Slots With(Slot slot, Value value) => new(_values.SetItem(slot, value));

    public Slots WithoutItems() => new(_values.RemoveRange(_values.Keys.Where(slot => slot.Position is not null)));

    /// <summary>Returns only some slots.</summary>
    public Slots Only(IEnumerable<Slot> slots) =>
        slots.Aggregate(Empty, (some, slot) => this[slot] is { } value ? some.With(slot, value) : some);

    /// <summary>Returns what is known where two paths meet.</summary>
    public Slots Join(Slots other)
    {
        if (ReferenceEquals(this, other) || other.IsEmpty)
        {
            return this;
        }

        var values = _values;
        foreach (var pair in other._values)
        {
            var own = this[pair.Key];
            if (ReferenceEquals(own, pair.Value))
            {
                continue;
            }

            // A temporary variable holds the result of ?: or ??, whose two sides are both meant to be used.
            var joined = pair.Key.Capture is null ? own?.Join(pair.Value) : own?.Either(pair.Value);
            values = values.SetItem(pair.Key, joined ?? pair.Value);
        }

        return values == _values ? this : new Slots(values);
    }

    public bool Equals(Slots? other) =>
        ReferenceEquals(this, other)
        || (other?._values.Count == _values.Count && _values.All(pair => pair.Value.Equals(other[pair.Key])));

    public override bool Equals(object? obj) => Equals(obj as Slots);

    public override int GetHashCode() =>
        _hash ??= _values.Aggregate(0, (hash, pair) => hash ^ (pair.Key, pair.Value).GetHashCode());
}
