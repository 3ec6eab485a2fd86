using Sampan.Health;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Health;

/// <summary>Purpose: a store that cannot answer another one says so to both that store and its operator.</summary>
[Trait("Level", "Slow")]
public sealed class QuestionTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-question-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_unexpected_exception_is_logged_and_fails_the_question()
    {
        await using var cluster = await TestCluster.StartAsync(
            [.. TestStore.OptionsOf(2, _folder).Select(options => new TestStore(options))]);
        var asking = cluster.Stores[0];
        var asked = cluster.Stores[1];
        await asking.PutAsync("is", "connected");
        asked.Server.Host.Questions.Answer(Question.FilePart, _ => throw new FormatException("seeded bug"));

        var failure = await Assert.ThrowsAsync<RaftException>(async () =>
            await asking.Server.Host.Store.AskAsync(asked.Server.Host.Self, [(byte)Question.FilePart], default));

        Assert.Contains("seeded bug", failure.Message, StringComparison.Ordinal);
        await asked.Lines.WhenAsync("seeded bug");
    }
}
