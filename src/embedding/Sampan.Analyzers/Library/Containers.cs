using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Library;

/// <summary>What the collections of .NET do, which the analyzer cannot read from their code.</summary>
internal static class Containers
{
    /// <summary>Whether a type of .NET has methods that change its objects.</summary>
    public static bool IsMutable(ITypeSymbol type) => type.IsOfDotNet() && type.Name is ("List" or "IList"
        or "Dictionary" or "IDictionary" or "HashSet" or "ISet" or "ICollection" or "Collection" or "Queue" or "Stack"
        or "SortedDictionary" or "SortedList" or "SortedSet" or "OrderedDictionary" or "LinkedList" or "PriorityQueue"
        or "ObservableCollection" or "KeyedCollection" or "ConcurrentDictionary" or "ConcurrentQueue"
        or "ConcurrentStack" or "ConcurrentBag" or "BlockingCollection" or "BitArray" or "StringBuilder" or "JsonNode"
        or "JsonObject" or "JsonArray");

    /// <summary>
    /// Returns what a method does, and to which of its parameters. The parameter is null for the object itself.
    /// </summary>
    public static (Effect Effect, int? Parameter) EffectOf(IMethodSymbol method)
    {
        var type = method.ContainingType;
        if (!type.IsOfDotNet())
        {
            return (Effect.None, null);
        }

        if (!method.IsStatic && IsMutable(type) && method.Name is not "CopyTo")
        {
            return (EffectOnCollection(method), null);
        }

        return (type.Name, method.Name) switch
        {
            ("CollectionExtensions" or "CollectionsMarshal", _) => (EffectOnCollection(method), 0),
            ("Array" or "MemoryExtensions", "Sort" or "Reverse" or "Clear" or "Fill") => (Effect.Change, 0),
            ("Array", "Copy") => (Effect.Change, method.Parameters.Length == 3 ? 1 : 2),
            ("Span", "Clear" or "Fill") => (Effect.Change, null),
            ("Random", "Shuffle") => (Effect.Change, 0),
            ("MemoryExtensions", "CopyTo") => (Effect.Change, 1),
            (_, "CopyTo") when !method.IsStatic && WritesFirstArgument(method) => (Effect.Change, 0),
            ("TaskCompletionSource", "SetResult" or "TrySetResult") => (Effect.Change, null),
            ("ChannelWriter", "TryWrite" or "WriteAsync") => (Effect.Change, null),
            _ => (Effect.None, null),
        };
    }

    /// <summary>Whether a method that changes a collection keeps its arguments in it.</summary>
    public static bool Keeps(IMethodSymbol method) => method.Name is "Add" or "AddRange" or "AddFirst" or "AddLast"
        or "TryAdd" or "GetOrAdd" or "AddOrUpdate" or "Insert" or "InsertRange" or "Enqueue" or "Push" or "UnionWith"
        or "set_Item" or "SetResult" or "TrySetResult" or "TryWrite" or "WriteAsync";

    /// <summary>Whether a method returns whether its collection had the key that is its first argument.</summary>
    public static bool TestsKey(IMethodSymbol method) =>
        method is { Name: "ContainsKey" or "TryGetValue" or "TryAdd", ReturnsVoid: false } && method.IsOfDotNet();

    /// <summary>Whether a method returns a view, which reads its collection each time that it is enumerated.</summary>
    public static bool ReturnsView(IMethodSymbol method)
    {
        if (method.ContainingType.Name is "Enumerable")
        {
            return method.OriginalDefinition.ReturnType.Name is "IEnumerable" or "IOrderedEnumerable";
        }

        var returnsCopies = method.ContainingType.Name is "ConcurrentDictionary" or "ImmutableList";
        return method.Name is "get_Keys" or "get_Values" or "AsReadOnly" or "Reverse" && !returnsCopies;
    }

    /// <summary>Whether writing to the result of a method writes to its collection, as with a span.</summary>
    public static bool ReturnsAlias(IMethodSymbol method) =>
        method.Name is "AsSpan" or "GetViewBetween" or "AsObject" or "AsArray"
        || (method.Name is "Slice" && method.ContainingType.Name is "Span");

    private static bool WritesFirstArgument(IMethodSymbol copy) =>
        copy.Parameters.FirstOrDefault()?.Type is IArrayTypeSymbol or { Name: "Span" };

    private static Effect EffectOnCollection(IMethodSymbol method)
    {
        var returnsBoolean = method.ReturnType.SpecialType == SpecialType.System_Boolean;
        return method.Name switch
        {
            "Add" or "Remove" or "TryAdd" or "TryRemove" or "TryUpdate" or "TryDequeue" or "TryPop" or "TryTake"
                when returnsBoolean => Effect.ChangeIfTrue,
            "Reverse" when !method.ReturnsVoid => Effect.None,
            "RemoveAll" or "RemoveWhere" or "GetOrAdd" or "GetValueRefOrAddDefault" => Effect.ChangeIfFound,
            "Add" or "AddRange" or "AddFirst" or "AddLast" or "AddBefore" or "AddAfter" or "AddOrUpdate" or "Insert"
                or "InsertRange" or "Remove" or "RemoveAt" or "RemoveRange" or "RemoveFirst" or "RemoveLast" or "Clear"
                or "Sort" or "Reverse" or "Enqueue" or "EnqueueRange" or "Dequeue" or "Push" or "Pop" or "UnionWith"
                or "ExceptWith" or "IntersectWith" or "SymmetricExceptWith" or "Set" or "SetAll" or "SetAt"
                or "SetCount" or "Append" or "AppendLine" or "AppendFormat" or "AppendJoin" or "Replace"
                or "set_Item" => Effect.Change,
            _ => Effect.None,
        };
    }
}
