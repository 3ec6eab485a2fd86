using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Library;

/// <summary>The members of .NET whose results differ between replicas.</summary>
internal static class Nondeterminism
{
    /// <summary>Returns the rule that a call in a command breaks, or null.</summary>
    /// <param name="method">A method, a constructor or the getter of a property.</param>
    /// <param name="isOfStaticObject">Whether the object outlives the command.</param>
    public static DiagnosticDescriptor? RuleFor(IMethodSymbol method, bool isOfStaticObject)
    {
        if (!method.IsOfDotNet())
        {
            return null;
        }

        return (method.ContainingType.Name, (method.AssociatedSymbol ?? method).Name) switch
        {
            ("DateTime" or "DateTimeOffset", "Now" or "UtcNow" or "Today") => Rules.Clock,
            ("Environment", "TickCount" or "TickCount64") => Rules.Clock,
            ("TimeProvider", "GetUtcNow" or "GetLocalNow" or "GetTimestamp") => Rules.Clock,
            ("TimeProvider" or "Stopwatch", "GetElapsedTime") when method.Parameters.Length == 1 => Rules.Clock,
            ("Stopwatch", "GetTimestamp" or "Elapsed" or "ElapsedMilliseconds" or "ElapsedTicks") => Rules.Clock,
            ("Guid", "NewGuid" or "CreateVersion7") => Rules.Randomness,
            ("Random", "Shared") => Rules.Randomness,
            ("Random", ".ctor") when method.Parameters.IsEmpty => Rules.Randomness,
            // Even with a seed, its next number depends on the commands that this process has applied.
            ("Random", _) when isOfStaticObject => Rules.Randomness,
            ("RandomNumberGenerator", not ("Create" or "Dispose" or ".ctor")) => Rules.Randomness,
            ("Enumerable", "Shuffle") => Rules.Randomness,
            ("Path", "GetRandomFileName" or "GetTempFileName") => Rules.Randomness,
            _ => null,
        };
    }

    /// <summary>Returns the name of a call for a message, such as <c>DateTime.Now</c>.</summary>
    public static string NameOf(IMethodSymbol method) => method.MethodKind == MethodKind.Constructor
        ? $"new {method.ContainingType.Name}()"
        : $"{method.ContainingType.Name}.{(method.AssociatedSymbol ?? method).Name}";
}
