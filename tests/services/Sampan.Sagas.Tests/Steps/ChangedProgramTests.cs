using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Steps;
using Sampan.Testing;

namespace Sampan.Sagas.Tests.Steps;

/// <summary>Tests that steps get all values of their input, also in a later version of the program.</summary>
public sealed class ChangedProgramTests
{
    [Theory]
    [InlineData("pay", true, false, "the step pay has lost its undo")]
    [InlineData("pay", false, true, "the step pay is no longer a check")]
    [InlineData("ship", false, false, "the step ship is missing")]
    [InlineData("pay", false, false, null)]
    [InlineData("book", false, false, null)]
    [InlineData("book", true, false, null)]
    public async Task A_version_takes_only_sagas_whose_steps_it_has(string name, bool undo, bool check, string? why)
    {
        await using var services = new ServiceCollection()
            .AddSaga<int>("order", saga => saga.Post("book", "http://a/", "http://a/undo").Post("pay", "http://a/"))
            .BuildServiceProvider();
        using var activities = new ActivitySource("test");
        var calls = new StepCalls(
            services.GetRequiredService<SagaDefinition>(), services, activities, new ManualTime());
        var stored = new SagaRecord { Steps = [new() { Name = name, Undo = undo, Check = check }] };
        Assert.Equal(why, calls.FindObstacle(stored));
    }

    [Theory]
    [InlineData("code", 600, null, 600)]
    [InlineData("code", 5, null, 30)]
    [InlineData("post", 600, null, 30)]
    [InlineData("code", 600, 10, 10)]
    [InlineData("post", 600, 120, 120)]
    public async Task A_step_in_code_may_take_as_long_as_its_saga(string name, int timeLimit, int? callLimit, int limit)
    {
        await using var services = new ServiceCollection().AddSaga<int>("order", saga =>
        {
            saga.Post("post", "http://a/", "http://a/undo").Step<BlockingStep>("code");
            saga.TimeLimit = TimeSpan.FromSeconds(timeLimit);
            saga.CallLimit = callLimit is { } seconds ? TimeSpan.FromSeconds(seconds) : null;
        }).BuildServiceProvider();
        using var activities = new ActivitySource("test");
        var calls = new StepCalls(
            services.GetRequiredService<SagaDefinition>(), services, activities, new ManualTime());
        var stored = new SagaRecord { Steps = [new() { Name = "first" }, new() { Name = name }], Position = 1 };
        Assert.Equal(TimeSpan.FromSeconds(limit), calls.CallLimitOf(stored) ?? SagaContext.DefaultCallLimit);
    }

    [Fact]
    public async Task An_undo_never_runs_the_step()
    {
        using var release = new SemaphoreSlim(2);
        var step = new BlockingStep(release);
        await using var services = ServicesOf(step);
        foreach (var code in services.GetRequiredService<SagaDefinition>().Steps.Select(one => one.Create(services)))
        {
            var outcome = await code.CallAsync(JsonElement.Parse("30"), new SagaCall("1", "a", isUndo: true), default);
            Assert.True(outcome.Result is CallResult.Unknown or CallResult.Unreached);
            Assert.DoesNotContain("http://", outcome.Reason, StringComparison.Ordinal);
        }

        Assert.False(step.Called.Task.IsCompleted);
    }

    [Fact]
    public async Task A_step_that_blocks_its_thread_does_not_block_the_saga()
    {
        using var release = new SemaphoreSlim(0);
        using var stop = new CancellationTokenSource();
        var step = new BlockingStep(release);
        await using var services = ServicesOf(step);
        var calling = services.GetRequiredService<SagaDefinition>().Steps[0].Create(services)
            .CallAsync(JsonElement.Parse("30"), new SagaCall("1", "a"), stop.Token);
        var token = await step.Called.Task;
        await stop.CancelAsync();
        Assert.True(token.IsCancellationRequested);
        release.Release();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => calling);
    }

    [Theory]
    [InlineData("""{"total":30}""", null)]
    [InlineData("""{"Total":30.0,"coupon":null,"tip":0,"lines":[{"count":1}]}""", null)]
    [InlineData("""{"amount":30}""", "Order does not read the value of input.amount")]
    [InlineData("""{"lines":[{"count":1},{"n":2}]}""", "Order does not read the value of input.lines[1].n")]
    [InlineData("""{"lines":[{"count":1.5}]}""", "Order cannot read the input")]
    [InlineData("""{"lines":[null]}""", "Order cannot read the input")]
    public void A_stored_value_that_the_type_does_not_read_is_found(string stored, string? loss) =>
        Assert.Equal(loss, InputOf<Order>(isRead: true).FindLoss(JsonElement.Parse(stored))?.Split(" (")[0]);

    [Fact]
    public void A_property_that_steps_in_code_cannot_read_is_refused()
    {
        var error = Assert.Throws<ArgumentException>(() => InputOf<Closed>(isRead: true).Write(Closed.Of(30)));
        Assert.Contains("Closed does not read", error.Message, StringComparison.Ordinal);
        Assert.Contains("input.amount", error.Message, StringComparison.Ordinal);

        // Services read the JSON with their own types.
        var posted = InputOf<Closed>(isRead: false);
        Assert.Null(posted.FindLoss(posted.Write(Closed.Of(30))));
    }

    [Fact]
    public void A_type_with_fields_that_JSON_omits_is_refused()
    {
        AssertOmitted<(string From, decimal Amount)>();
        AssertOmitted<Dictionary<string, List<(int, int)?>>>();
        AssertOmitted<Tuple<int, (int, int)>>();
        Assert.Equal("""{"amount":30}""", InputOf<Marked>(isRead: true).Write(new() { Amount = 30 }).GetRawText());
    }

    private static void AssertOmitted<T>() => Assert.Contains(
        "the field ValueTuple`2.Item1",
        Assert.Throws<InvalidOperationException>(() => InputOf<T>(isRead: false)).Message,
        StringComparison.Ordinal);

    private static SagaInput<T> InputOf<T>(bool isRead) =>
        new("order", JsonSerializerOptions.Web.GetTypeInfo<T>(), isRead);

    private static ServiceProvider ServicesOf(BlockingStep step) => new ServiceCollection().AddSingleton(step)
        .AddSaga<int>("order", saga => saga.Step<BlockingStep>("a").Post("b", "http://127.0.0.1:1/"))
        .BuildServiceProvider();

    private sealed record Line(int Count);

    private sealed record Order(decimal Total, Line[]? Lines)
    {
        public int Pieces => Lines?.Sum(line => line.Count) ?? 0;
    }

    private sealed class Closed
    {
        public decimal Amount { get; private set; }

        public static Closed Of(decimal amount) => new() { Amount = amount };
    }

    private sealed class Marked
    {
        [JsonInclude]
        public int Amount;

        [JsonIgnore]
        public int Cache = 1;
    }

    private sealed class BlockingStep(SemaphoreSlim release) : ISagaStep<int>
    {
        public TaskCompletionSource<CancellationToken> Called { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            Called.SetResult(stop);
            release.Wait(CancellationToken.None);
            return Task.FromResult(SagaAnswer.Done);
        }
    }
}
