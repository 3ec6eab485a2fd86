using System.Collections;
using System.Globalization;
using System.Text.Json.Serialization.Metadata;
using Sampan.Base;

namespace Sampan.Json;

/// <summary>
/// Visits the objects and collections of a state, but not its plain values. It saves and restores the
/// <see cref="FreeSlots"/>, and finds the losses that it can see without a copy.
/// </summary>
/// <remarks>
/// A layout has for each collection with free slots: the hash of its path (8), their number (4), and each slot (4).
/// </remarks>
internal sealed class StateWalk(JsonTypeInfo root)
{
    private readonly Dictionary<Type, Plan> _plans = [];
    private Action<IEnumerable, FreeSlots, ulong> _visit = (_, _, _) => { };
    private SharingCheck? _sharing;

    /// <summary>Returns the layout of a state, and its first loss if <paramref name="findsLoss"/>.</summary>
    public (byte[] Layout, string? Loss) Save<TState>(TState state, bool findsLoss)
    {
        var writer = new ByteWriter();
        var loss = Run(state, findsLoss ? new SharingCheck() : null, (collection, access, place) =>
        {
            if (access.Read(collection) is { Length: > 0 } slots)
            {
                writer.UInt64(place);
                writer.Int32(slots.Length);
                Array.ForEach(slots, writer.Int32);
            }
        });
        return (writer.Finish(), loss is null ? null : $"${loss}");
    }

    /// <summary>Gives a state that was read from JSON its layout.</summary>
    public void Restore<TState>(TState state, ReadOnlySpan<byte> layout)
    {
        var saved = new Dictionary<ulong, int[]>();
        for (var reader = ByteReader.OfSpan(layout); reader.HasMore;)
        {
            var (place, slots) = (reader.UInt64(), new int[reader.Count()]);
            for (var i = 0; i < slots.Length; i++)
            {
                slots[i] = reader.Int32();
            }

            saved[place] = slots;
        }

        if (saved.Count > 0)
        {
            Run(state, sharing: null, (collection, access, place) =>
            {
                if (saved.GetValueOrDefault(place) is { Length: > 0 } slots)
                {
                    access.Restore(collection, slots);
                }
            });
        }
    }

    private string? Run<TState>(TState state, SharingCheck? sharing, Action<IEnumerable, FreeSlots, ulong> visit)
    {
        (_sharing, _visit) = (sharing, visit);
        var loss = Visit(state, PlanOf(root.Type), place: 0);
        _sharing = null;
        return loss;
    }

    // After a loss the walk continues, because the layout must be complete.
    private string? Visit<TValue>(TValue value, Plan declared, ulong place)
    {
        if (value is null || JsonContract.IsUnset(value))
        {
            return null;
        }

        var type = value.GetType();
        var own = type == declared.Type ? declared : PlanOf(type);
        var loss = type.IsValueType ? null : _sharing?.Find<object>(value, declared.Info);
        if (declared.Info.ElementType is { } element && value is IEnumerable items)
        {
            var inner = VisitElements(items, own, declared.Element ??= PlanOf(element), place);
            return loss ?? inner;
        }

        if (own != declared
            && declared.Info.PolymorphismOptions?.DerivedTypes.Any(one => one.DerivedType == type) != true)
        {
            (own, loss) = (declared, loss ?? (_sharing is null ? null : LossCheck.DescribeType(type, declared.Type)));
        }

        foreach (var (property, plan, id) in own.Parts ??= PartsOf(own.Info))
        {
            var inner = Visit(property.Get?.Invoke(value), plan, Hash64.Join(place, id));
            loss ??= inner is null ? null : $".{property.Name}{inner}";
        }

        return loss;
    }

    private string? VisitElements(IEnumerable items, Plan own, Plan element, ulong place)
    {
        if (own.Slots is { } slots)
        {
            _visit(items, slots, place);
        }

        // Without a check, only objects that contain other objects matter.
        if (element.Info.Kind == JsonTypeInfoKind.None || (_sharing is null && IsFlat(element)))
        {
            return null;
        }

        var (loss, position) = (default(string), 0UL);
        var entries = (items as IDictionary)?.GetEnumerator();
        for (var cursor = entries ?? items.GetEnumerator(); cursor.MoveNext(); position++)
        {
            var item = entries is null ? cursor.Current : entries.Value;
            var step = own.IsInHashOrder ? Hash64.Of(KeyOf(entries, 0)) : position;
            var inner = element.Type.IsInstanceOfType(item) ? Visit(item, element, Hash64.Join(place, step)) : null;
            loss ??= inner is null ? null : $"[{StoredJson.Clean(KeyOf(entries, position))}]{inner}";
        }

        return loss;
    }

    private static string KeyOf(IDictionaryEnumerator? entries, ulong position) =>
        string.Create(CultureInfo.InvariantCulture, $"{entries?.Key ?? position}");

    private bool IsFlat(Plan plan) => plan.Info is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && (plan.Parts ??= PartsOf(plan.Info)).Length == 0;

    private (JsonPropertyInfo, Plan, ulong)[] PartsOf(JsonTypeInfo info) =>
    [
        .. from property in info.Properties
           where property is { Get: not null, CustomConverter: null }
           let plan = PlanOf(property.PropertyType)
           where plan.Info.Kind != JsonTypeInfoKind.None
           select (property, plan, Hash64.Of(property.Name)),
    ];

    private Plan PlanOf(Type type) => _plans.GetValueOrDefault(type)
        ?? (_plans[type] = new Plan(Nullable.GetUnderlyingType(type) ?? type, root));

    private sealed class Plan(Type type, JsonTypeInfo root)
    {
        public Type Type => type;

        // A source generator describes only the declared types.
        public JsonTypeInfo Info => field ??= JsonShape.InfoOf(type, root);

        public FreeSlots? Slots { get; } = FreeSlots.Of(type);

        public bool IsInHashOrder { get; } = JsonShape.IsInHashOrder(type);

        public Plan? Element { get; set; }

        public (JsonPropertyInfo Property, Plan Plan, ulong Id)[]? Parts { get; set; }
    }
}
