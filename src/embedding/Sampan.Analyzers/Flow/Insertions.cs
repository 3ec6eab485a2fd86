using System.Numerics;

namespace Sampan.Analyzers.Flow;

/// <summary>Notes what a command has put into the state, because that can decide its later conditions.</summary>
internal static class Insertions
{
    /// <summary>Code often adds a missing entry, and then tests it in a way that a new one always passes.</summary>
    public static PathState AfterAssignment(this Conditions conditions, PathState state, BigInteger target, Value value)
    {
        var isNew = !(value.Sources & conditions.Doubt).IsZero;
        return conditions.Assigned(state, isNew ? target : target | value.Sources);
    }

    /// <summary>Code that looks for an entry which the command has just added always finds it.</summary>
    public static PathState AfterInsertion(
        this Conditions conditions, PathState state, Value collection, ImmutableArray<Value> arguments)
    {
        if (arguments is [var key, var value])
        {
            var entry = collection.Sources | key.Sources;
            var isUpdate = (value.Sources & entry) == entry;
            state = conditions.AfterAssignment(state, entry, value);
            return isUpdate ? state : conditions.Attempted(state, entry);
        }

        // Any member of a new element can be its key.
        return arguments.SelectMany(element => element.Parts.Values.Append(element))
            .Select(part => part.Sources & ~(conditions.Doubt | conditions.State))
            .Where(sources => !sources.IsZero)
            .Aggregate(state, (next, sources) => conditions.Assigned(next, collection.Sources | sources));
    }
}
