using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Surface;

/// <summary>
/// Divides the public types of the libraries into the API that applications use, and the types that must be
/// internal.
/// </summary>
internal static class UserApi
{
    // The entry points that IsEntryPoint does not find by their namespace or their extension methods. Samples,
    // templates and the applications of tests/compatibility add the types that they name.
    private static readonly string[] _entryPoints =
    [
        "StoreBuilder", "StoreParts", "PeerTransport", "OsFileSystem", "FileSystemException", "WorkerThreadRunner",
        "IStateMachine", "IDurableStateMachine", "IAnswer", "ICommandCatalog", "IRaftGroup", "IGroupDirectory",
        "GroupClient", "StateSimulation", "GeneratedJsonAttribute",
    ];

    private static readonly ApiTypes _types = new(Checkout.Files.Where(file => file.Area == "src"));

    /// <summary>The declarations of the types that applications use.</summary>
    public static IReadOnlyList<(SourceFile File, MemberDeclarationSyntax Syntax)> Used { get; } =
        _types.ReachedFrom(Applications(), (_, type) => IsEntryPoint(type));

    /// <summary>The declarations of all other public types.</summary>
    public static IReadOnlyList<(SourceFile File, MemberDeclarationSyntax Syntax)> Unused { get; } =
        [.. _types.All.Except(Used)];

    /// <summary>The names of the public extension methods that a type declares.</summary>
    public static IEnumerable<string> ExtensionMethods(MemberDeclarationSyntax type) =>
        type.DescendantNodes(node => node is TypeDeclarationSyntax).OfType<MethodDeclarationSyntax>()
            .Where(method => method.Modifiers.Any(SyntaxKind.PublicKeyword))
            .Where(method => method.Parent is ExtensionBlockDeclarationSyntax
                || method.ParameterList.Parameters.Any(parameter => parameter.Modifiers.Any(SyntaxKind.ThisKeyword)))
            .Select(method => method.Identifier.Text);

    // Applications import the namespace Sampan, and call extension methods without naming their class.
    private static bool IsEntryPoint(MemberDeclarationSyntax type) =>
        _entryPoints.Contains(TypeName.Of(type), StringComparer.Ordinal)
        || (type.Parent is BaseNamespaceDeclarationSyntax space && space.Name.ToString() == "Sampan")
        || ExtensionMethods(type).Any();

    private static IEnumerable<SourceFile> Applications() => Checkout.Paths
        .Where(path => path.StartsWith("samples/", StringComparison.Ordinal)
            || path.StartsWith("templates/", StringComparison.Ordinal)
            || path.StartsWith("tests/compatibility/", StringComparison.Ordinal))
        .Where(path => path.EndsWith(".cs", StringComparison.Ordinal))
        .Select(path => new SourceFile(path, Checkout.Read(path)));
}
