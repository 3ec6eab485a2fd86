using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Surface;

/// <summary>Purpose: the API snapshots protect every call that the manual shows to users.</summary>
public sealed partial class ManualApiTests
{
    [Fact]
    public void Types_and_extension_methods_that_the_manual_names_are_in_the_snapshots()
    {
        var outside = UserApi.Unused.SelectMany(type => Names(type.Syntax))
            .Except(UserApi.Used.SelectMany(type => Names(type.Syntax)), StringComparer.Ordinal)
            .ToHashSet(StringComparer.Ordinal);
        var findings = Checkout.Paths.Where(IsForUsers)
            .SelectMany(page => NamesIn(Checkout.Read(page)).Where(outside.Contains).Select(name => $"{page}: {name}"))
            .ToList();
        Assert.True(
            findings.Count == 0,
            "The manual names types or methods that are not in the API snapshots. Add their types to the entry points "
            + $"in UserApi.cs, or do not name them:\n{string.Join('\n', findings)}");
    }

    [Fact]
    public void Names_are_taken_from_code_blocks_and_inline_code() =>
        Assert.Equal(
            ["GroupClient", "AddSaga", "IAnswer"],
            NamesIn("RocksDb and `GroupClient`:\n\n```csharp\nservices.AddSaga<Report>(`IAnswer);\n```\nNotCode"));

    private static IEnumerable<string> Names(MemberDeclarationSyntax type) =>
        UserApi.ExtensionMethods(type).Append(TypeName.Of(type));

    // The architecture and the internals are for contributors.
    private static bool IsForUsers(string path) =>
        path.EndsWith(".md", StringComparison.Ordinal) && path.Split('/') is
            ["README.md"] or ["docs", not ("architecture.md" or "internals"), ..] or ["samples" or "templates", ..]
            or [.., "PACKAGE.md"];

    private static IEnumerable<string> NamesIn(string page) => Code().Matches(page)
        .SelectMany(code => CompoundName().Matches(code.Value))
        .Select(name => name.Value)
        .Distinct(StringComparer.Ordinal);

    [GeneratedRegex("```.*?```|`[^`]+`", RegexOptions.Singleline | RegexOptions.CultureInvariant, 60_000)]
    private static partial Regex Code();

    // A name of one word, such as Report, usually belongs to the example and not to Sampan.
    [GeneratedRegex(@"\b[A-Z]\w*[A-Z]\w*", RegexOptions.CultureInvariant, 60_000)]
    private static partial Regex CompoundName();
}
