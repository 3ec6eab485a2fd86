using Sampan.Tidy.Tests.Core;
using Sampan.Tidy.Tests.Words;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>All rules of syntax, new for each run.</summary>
internal static class AllRules
{
    private static readonly WordList _words = new(Checkout.ReadLines("eng/style/words.txt"));

    /// <summary>The rules in no particular order.</summary>
    public static IReadOnlyList<Rule> Create() =>
    [
        new LineLength(), new FileLength(), new FunctionLength(), new TypeLength(), new PartCount(),
        new FieldsInMainPart(), new ConstructorParameters(), new OnePublicType(), new NamespaceIsFolder(),
        new PureProject(), new MutableStatic(), new StringKeyedIteration(), new Threads(), new CatchAll(),
        new Markers(), new Waiting(), new TypeNames(), new LogEvents(), new KindsOfType(), new NullForgiving(),
        new Signatures(), new Injection(), new CoinedNames(_words), new CoinedWords(_words), new ConcurrentCopies(),
    ];
}
