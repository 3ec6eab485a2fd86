using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>All rules of syntax, new for each run.</summary>
internal static class AllRules
{
    /// <summary>The rules in no particular order.</summary>
    public static IReadOnlyList<Rule> Create() =>
    [
        new LineLength(), new FieldsInMainPart(), new OnePublicType(), new NamespaceIsFolder(), new PureProject(),
        new MutableStatic(), new StringKeyedIteration(), new Threads(), new CatchAll(), new Markers(), new Waiting(),
        new TypeNames(), new LogEvents(), new KindsOfType(), new NullForgiving(), new Signatures(), new Injection(),
        new ConcurrentCopies(),
    ];
}
