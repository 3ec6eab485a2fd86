using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Surface;

/// <summary>Purpose: a type is public only if applications use it.</summary>
public sealed class PublicTypeTests
{
    [Fact]
    public void A_type_that_is_not_in_the_snapshots_is_internal()
    {
        var unused = UserApi.Unused
            .Select(type => $"{type.File.Path}:{SourceFile.LineOf(type.Syntax)}: {ApiTypes.NameOf(type.Syntax)}")
            .ToList();
        Assert.True(
            unused.Count == 0,
            "Applications do not use these public types. Make each one internal, or add it to the entry points in "
            + $"UserApi.cs:\n{string.Join('\n', unused)}");
    }
}
