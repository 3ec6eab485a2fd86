using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Surface;

/// <summary>Purpose: a search for the name of a type, or a page that names it, leads to one type.</summary>
public sealed class UniqueNameTests
{
    // Each project has its log messages in a class with this name.
    private const string Shared = "Log";

    [Fact]
    public void A_name_belongs_to_one_top_level_type_of_the_product()
    {
        // The parts of a partial type share a namespace, and so do a generic type and its companion.
        var types =
            from file in Checkout.Files
            where file.Area == "src"
            from space in file.Root.Members.OfType<BaseNamespaceDeclarationSyntax>()
            from type in space.Members.OfType<BaseTypeDeclarationSyntax>()
            where type.Identifier.Text is not Shared
            select (Name: type.Identifier.Text, Owner: $"{space.Name} in {file.ProjectName}");
        var repeated = types.Distinct().GroupBy(type => type.Name, type => type.Owner)
            .Where(owners => owners.Count() > 1).Select(owners => $"{owners.Key}: {string.Join(", ", owners)}")
            .ToList();
        Assert.True(
            repeated.Count == 0,
            "Several types have these names. Keep one type if they are the same idea. Otherwise, give the new type a "
            + $"name that says what it is:\n{string.Join('\n', repeated)}");
    }
}
