using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;
using Sampan.Tidy.Tests.Rules;

namespace Sampan.Tidy.Tests.Surface;

/// <summary>
/// The public types of some files, and which of them a program reaches: the types that it names, and the types in the
/// signatures of their visible members. Types are found by name and namespace, from syntax alone.
/// </summary>
internal sealed partial class ApiTypes
{
    private readonly Dictionary<string, List<(SourceFile File, MemberDeclarationSyntax Syntax)>> _declarations =
        new(StringComparer.Ordinal);

    /// <summary>Collects the visible types of the files.</summary>
    public ApiTypes(IEnumerable<SourceFile> files)
    {
        foreach (var file in files)
        {
            foreach (var member in file.Root.DescendantNodes().OfType<MemberDeclarationSyntax>().Where(IsVisibleType))
            {
                var name = TypeName.Of(member);
                if (!_declarations.TryGetValue(name, out var declarations))
                {
                    _declarations[name] = declarations = [];
                }

                declarations.Add((file, member));
            }
        }
    }

    /// <summary>All declarations; a partial type has several.</summary>
    public IEnumerable<(SourceFile File, MemberDeclarationSyntax Syntax)> All =>
        _declarations.Values.SelectMany(declarations => declarations);

    /// <summary>The full name of a declared type.</summary>
    public static string NameOf(MemberDeclarationSyntax declaration)
    {
        var names = declaration.AncestorsAndSelf().Select(node => node switch
        {
            TypeDeclarationSyntax type => type.Identifier.Text + type.TypeParameterList,
            BaseTypeDeclarationSyntax type => type.Identifier.Text,
            DelegateDeclarationSyntax type => type.Identifier.Text + type.TypeParameterList,
            BaseNamespaceDeclarationSyntax space => space.Name.ToString(),
            _ => null,
        });
        return string.Join('.', names.Where(name => name is not null).Reverse());
    }

    /// <summary>All declarations of the types that the programs and the entry points reach.</summary>
    public IReadOnlyList<(SourceFile File, MemberDeclarationSyntax Syntax)> ReachedFrom(
        IEnumerable<SourceFile> programs,
        Func<SourceFile, MemberDeclarationSyntax, bool> isEntryPoint)
    {
        var reached = new HashSet<MemberDeclarationSyntax>();
        var open = new Queue<(SourceFile File, MemberDeclarationSyntax Syntax)>(
            All.Where(type => isEntryPoint(type.File, type.Syntax)));
        foreach (var program in programs)
        {
            Enqueue(program, program.Root.DescendantNodes().OfType<SimpleNameSyntax>());
        }

        var result = new List<(SourceFile File, MemberDeclarationSyntax Syntax)>();
        while (open.TryDequeue(out var declaration))
        {
            if (reached.Add(declaration.Syntax))
            {
                result.Add(declaration);
                Enqueue(declaration.File, Signature(declaration.Syntax).OfType<SimpleNameSyntax>());
                Enqueue(declaration.File, Exceptions(declaration.Syntax));
            }
        }

        return result;

        void Enqueue(SourceFile from, IEnumerable<SimpleNameSyntax> used)
        {
            foreach (var name in used.Select(name => name.Identifier.Text).Distinct(StringComparer.Ordinal))
            {
                foreach (var declaration in Resolve(name, from))
                {
                    open.Enqueue(declaration);
                }
            }
        }
    }

    // The types of that name in a namespace that the file is in or imports.
    private IEnumerable<(SourceFile File, MemberDeclarationSyntax Syntax)> Resolve(string name, SourceFile from)
    {
        var spaces = from.Root.DescendantNodes().OfType<BaseNamespaceDeclarationSyntax>()
            .Select(space => space.Name.ToString())
            .ToList();
        var imported = from.Root.DescendantNodes().OfType<UsingDirectiveSyntax>()
            .Select(directive => directive.Name?.ToString())
            .ToList();
        return (_declarations.GetValueOrDefault(name) ?? []).Where(candidate =>
        {
            var space = candidate.Syntax.Ancestors().OfType<BaseNamespaceDeclarationSyntax>().First().Name.ToString();
            return imported.Contains(space, StringComparer.Ordinal)
                || spaces.Exists(own => (own + ".").StartsWith(space + ".", StringComparison.Ordinal));
        });
    }

    private static bool IsVisibleType(MemberDeclarationSyntax member) =>
        member is BaseTypeDeclarationSyntax or DelegateDeclarationSyntax && PublicApi.IsVisible(member);

    // Everything that a program sees of a type: no bodies, initializers, attributes or invisible members.
    private static IEnumerable<SyntaxNode> Signature(MemberDeclarationSyntax type) => type.DescendantNodes(node =>
        node is not (BlockSyntax or ArrowExpressionClauseSyntax or EqualsValueClauseSyntax or AccessorListSyntax
            or AttributeListSyntax or ConstructorInitializerSyntax)
        && (node is not MemberDeclarationSyntax member || PublicApi.IsVisible(member)));

    // The exceptions that the documentation names, because programs catch them.
    private static IEnumerable<SimpleNameSyntax> Exceptions(MemberDeclarationSyntax type) =>
        type.DescendantNodesAndSelf().OfType<MemberDeclarationSyntax>()
            .Where(PublicApi.IsVisible)
            .SelectMany(member => Thrown().Matches(member.GetLeadingTrivia().ToFullString()))
            .Select(match => Microsoft.CodeAnalysis.CSharp.SyntaxFactory.IdentifierName(match.Groups["name"].Value));

    [GeneratedRegex("<exception cref=\"(?<name>\\w+)\"", RegexOptions.CultureInvariant, 60_000)]
    private static partial Regex Thrown();
}
