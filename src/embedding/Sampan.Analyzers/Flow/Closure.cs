using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Flow;

/// <summary>The target of a delegate.</summary>
/// <param name="Method">The method, lambda or local function.</param>
/// <param name="Code">The code of a lambda or local function.</param>
/// <param name="Captured">Its captured variables, or the object of a method.</param>
internal sealed record Closure(IMethodSymbol Method, Function? Code, Slots Captured);
