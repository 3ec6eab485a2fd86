namespace Sampan.Analyzers.Flow;

/// <summary>A path on which a <c>CommandException</c> is thrown.</summary>
/// <param name="State">What has happened before.</param>
/// <param name="Site">The last code of the command on the way to the exception.</param>
/// <param name="Throw">The code that throws.</param>
internal readonly record struct Refusal(PathState State, SyntaxNode? Site, SyntaxNode Throw);
