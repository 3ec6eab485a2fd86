using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Sagas.Tests.Fixture;
using Sampan.Steps;
using Sampan.TestClusters;
using Sampan.Testing;

namespace Sampan.Sagas.Tests;

/// <summary>Tests results, signals and the settings of steps as applications use them.</summary>
[Trait("Level", "Slow")]
public sealed class TripTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string Url = "http://127.0.0.1:1";

    private static readonly TimeSpan _day = TimeSpan.FromDays(1);
    private static readonly ActivitySource _activities = new(nameof(TripTests));

    private readonly ConcurrentQueue<string> _calls = new();

    [Fact]
    public async Task A_trip_keeps_its_results_while_it_waits_and_moves_to_another_instance()
    {
        await using var services = await ServeAsync(SagaAnswer.DoneWith(new { Code = "F7", Unused = 1 }));
        await using var other = await StartAsync(services.Address);
        var saga = other.Services.GetRequiredService<Saga<string>>();
        await using (var first = await StartAsync(services.Address))
        {
            var waiting = await first.Services.GetRequiredService<Saga<string>>().RunAsync("Rome", "1");
            Assert.Equal(
                """{"Id":"1","State":"Running","WaitingFor":"approval"}""", JsonSerializer.Serialize(waiting));
            Assert.Equal(waiting, await saga.RunAsync("Rome", "1"));
        }

        Assert.Equal(SignalOutcome.Accepted, await saga.SignalAsync("1", "approval"));
        var done = await saga.RunAsync("Rome", "1");
        Assert.Equal((SagaState.Succeeded, new Ticket("F7")), (done.State, done.Results.Get<Ticket>("flight")));
        Assert.Throws<InvalidOperationException>(() => done.Results.Get<Renamed>("flight"));
        Assert.Equal(SignalOutcome.Accepted, await saga.SignalAsync("1", "approval"));
        Assert.Equal(SignalOutcome.Conflict, await saga.RefuseAsync("1", "approval", "no"));
        await Assert.ThrowsAsync<ArgumentException>(() => saga.SignalAsync("1", "pay"));

        await saga.RunAsync("Oslo", "2");
        await saga.RefuseAsync("2", "approval", "no");
        Assert.Equal(SagaState.Undone, (await saga.RunAsync("Oslo", "2")).State);
        Assert.Equal(
            [
                "flight Rome", "hotel Rome F7", "pay Rome Bearer t",
                """close {"id":"1","state":"Succeeded","reason":null,"input":"Rome"}""",
                "flight Oslo", "hotel Oslo F7", "leave Oslo F7", """cancel {"code":"F7"}""",
                """close {"id":"2","state":"Undone","reason":"approval: no","input":"Oslo"}""",
            ],
            _calls);
    }

    [Fact]
    public async Task Concurrent_sagas_with_steps_in_code_get_their_own_results_and_signals()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient($"{cluster.Addresses[0]}", options =>
                options.RequestTimeout = options.SessionTtl = TimeSpan.FromMinutes(2))
            .AddSingleton(_calls)
            .AddSaga<string>("code", saga => saga.Step<Book, Ticket>("a").WaitFor("b", _day).Finally<Close>("c")));
        var saga = program.Services.GetRequiredService<Saga<string>>();
        var expected = await Task.WhenAll(Enumerable.Range(0, 300).Select(async i =>
        {
            await saga.StartAsync($"F{i}", $"{i}");
            var sent = await Task.WhenAll(saga.SignalAsync($"{i}", "b"), saga.RefuseAsync($"{i}", "b", "no"));
            Assert.Equal([SignalOutcome.Accepted, SignalOutcome.Conflict], sent.Order());
            await saga.RunAsync($"F{i}", $"{i}");
            return $"{i} {(sent[0] == SignalOutcome.Accepted ? "Succeeded" : "Undone")} F{i}";
        }));
        Assert.Equal(expected.Order(), _calls.Distinct().Order());
    }

    [Theory]
    [InlineData("", "the answer has no result in JSON")]
    [InlineData("token=secret", "the answer has no result in JSON")]
    [InlineData("null", "the result cannot be read: it is null")]
    [InlineData("""{"code":1}""", "the result cannot be read: ")]
    [InlineData("""{"code":"LONG"}""", "the input and the results have 65,537 bytes as JSON; together they can")]
    public async Task A_wrong_result_is_an_error_of_a_step_that_may_have_run(string answer, string reason)
    {
        await using var service = await ServeAsync(Results.Text(answer.Replace("LONG", new string('x', 65_520))));
        await using var provider = Define(saga => saga.Check<Ticket>("a", $"{service.Address}/a"));
        var outcome = await CallAsync(CallsOf(provider), RecordOf(provider));
        Assert.Equal(CallResult.Unknown, outcome.Result);
        Assert.StartsWith(reason, outcome.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_named_client_follows_no_redirect_and_knows_that_it_reached_the_service()
    {
        await using var moved = await ServeAsync(Results.Redirect("/b", preserveMethod: true));
        await using var first = Define(saga => saga.Post("a", $"{moved.Address}/a").WithClient("pay"));
        await CallAsync(CallsOf(first), RecordOf(first));
        Assert.Equal(["a Rome Bearer t"], _calls);

        await using var broken = await WebProgram.StartAsync(
            _ => { }, app => app.MapPost("/", (HttpContext context) => context.Abort()));
        await using var second = Define(saga => saga.Post("a", broken.Address).WithClient("pay"));
        Assert.Equal(CallResult.Unknown, (await CallAsync(CallsOf(second), RecordOf(second))).Result);
    }

    [Fact]
    public async Task A_body_that_throws_affects_only_its_saga()
    {
        await using var service = await ServeAsync(SagaAnswer.Done);
        await using var provider = Define(saga => saga.Post("a", $"{service.Address}/a")
            .WithBody((_, call) => call.Results.Get<int>("a")));
        var (calls, record) = (CallsOf(provider), RecordOf(provider));
        for (var i = 0; i < 20; i++)
        {
            Assert.Contains(
                "The step \"a\" has no result", (await CallAsync(calls, record)).Reason, StringComparison.Ordinal);
        }

        Assert.Equal(CallResult.Done, (await CallAsync(calls, record.With(JsonElement.Parse("1")))).Result);
    }

    [Fact]
    public async Task A_step_that_hangs_has_its_own_limit_and_delays()
    {
        await using var provider = Define(saga => saga.Step<Hang>("a").WithCallLimit(TimeSpan.FromSeconds(100))
            .WithRetryDelays(TimeSpan.FromSeconds(7), TimeSpan.FromSeconds(80), 0.5 * _day));
        await using var world = new SagaWorld();
        world.Add(CallsOf(provider), timeLimitSeconds: 86_400);

        await world.StartAsync(RecordOf(provider).Steps, input: "\"Rome\"");
        await world.PassAsync(100 + 7 + 100 + 80 + 99);
        Assert.Empty(await world.ReadAlarmsAsync());
        await world.PassAsync(1);

        Assert.Single(await world.ReadAlarmsAsync());
    }

    [Fact]
    public async Task A_new_version_continues_a_saga_only_if_it_loses_nothing()
    {
        await using var first = Define(saga => saga.Check<Ticket>("a", Url).WaitFor("b", _day));
        var stored = RecordOf(first).With(JsonElement.Parse("""{"code":"F7"}"""));
        Assert.Null(CallsOf(first).FindObstacle(stored));
        Assert.Equal(
            "Renamed does not read the value of result a.code",
            ObstacleOf(saga => saga.Check<Renamed>("a", Url).WaitFor("b", _day)));
        Assert.Equal("the step a has lost its result", ObstacleOf(saga => saga.Check("a", Url).WaitFor("b", _day)));
        Assert.Equal(
            "the step b is now another kind of step", ObstacleOf(saga => saga.Check<Ticket>("a", Url).Check("b", Url)));

        // The inbox has stored the call before the step had a result.
        await using var service = await ServeAsync(SagaAnswer.Done);
        await using var next = Define(saga => saga.Post<Ticket>("a", $"{service.Address}/a"));
        var outcome = await CallAsync(CallsOf(next), RecordOf(next) with { Steps = [new() { Name = "a" }] });
        Assert.Equal(CallResult.Done, outcome.Result);

        string? ObstacleOf(Action<SagaBuilder<string>> steps)
        {
            using var provider = Define(steps);
            return CallsOf(provider).FindObstacle(stored);
        }
    }

    [Fact]
    public void Settings_that_cannot_work_stop_the_start()
    {
        AssertWrong("ContinueOnTimeout must follow WaitFor", saga => saga.Delay("a", _day).ContinueOnTimeout());
        AssertWrong("\"b\"", saga => saga.WaitFor("a", 18_000 * _day).WaitFor("b", 300 * _day));
        AssertWrong("\"a\" must follow all other steps", saga => saga.Finally("a", Url).Post("b", Url));
        AssertWrong("must not exceed TimeLimit", saga => saga.Check("a", Url).WithCallLimit(_day));
        AssertWrong("A retry delay of the step \"a\"", saga => saga.Post("a", Url).WithRetryDelays(TimeSpan.Zero));
        AssertWrong("WithCallLimit must follow", saga => saga.WaitFor("a", _day).WithCallLimit(_day));
        AssertWrong("one with a URL", saga => saga.Step<Book>("a").WithClient("pay"));
        AssertWrong("which has no undo", saga => saga.Post("a", Url).WithUndoBody((_, _) => 1));
        AssertWrong("The client of a step is \"pya\"", saga => saga.Post("a", Url).WithClient("pya"));
        AssertWrong("The body of the step \"a\" has the field", saga => saga.Post("a", Url).WithBody((_, _) => (1, 2)));
        AssertWrong("The result of the step \"a\" has the field", saga => saga.Post<(int, int)>("a", Url));

        static void AssertWrong(string text, Action<SagaBuilder<string>> steps) =>
            Assert.Contains(text, Record.Exception(() => CallsOf(Define(steps)))?.Message, StringComparison.Ordinal);
    }

    private static IServiceCollection Add(IServiceCollection services, Action<SagaBuilder<string>> steps) => services
        .AddSaga("trip", steps)
        .AddHttpClient("pay", client =>
        {
            client.DefaultRequestHeaders.Authorization = new("Bearer", "t");
            client.Timeout = TimeSpan.FromTicks(1); // The limit of the step replaces it.
        }).Services;

    private static ServiceProvider Define(Action<SagaBuilder<string>> steps) =>
        Add(new ServiceCollection(), steps).BuildServiceProvider();

    private static StepCalls CallsOf(IServiceProvider provider) =>
        new(provider.GetRequiredService<SagaDefinition>(), provider, _activities, new ManualTime());

    private static SagaRecord RecordOf(IServiceProvider provider) => new()
    {
        Uuid = "1",
        Steps = [.. provider.GetRequiredService<SagaDefinition>().Steps.Select(step => step.Record)],
        Input = JsonElement.Parse("\"Rome\""),
    };

    private static Task<CallOutcome> CallAsync(StepCalls calls, SagaRecord record) =>
        calls.CallAsync(new SagaEntry("1", record, 1), SagaPlan.First, default);

    private Task<WebProgram> ServeAsync(IResult answer) => WebProgram.StartAsync(
        _ => { },
        app => app.MapPost("/{path}", (string path, JsonElement body, HttpRequest request) =>
        {
            _calls.Enqueue($"{path} {body} {request.Headers.Authorization}".Trim());
            return answer;
        }));

    private async Task<WebProgram> StartAsync(string url)
    {
        var address = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        return await WebProgram.StartAsync(builder => Add(builder.Services.AddPatientEtcdClient(address), saga => saga
            .Post<Ticket>("flight", $"{url}/flight", $"{url}/cancel")
            .WithUndoBody((_, call) => call.Results.Get<Ticket>("flight"))
            .Post("hotel", $"{url}/hotel", $"{url}/leave")
            .WithBody((city, call) => $"{city} {call.Results.Get<Ticket>("flight").Code}")
            .WaitFor("approval", 3 * _day)
            .Post("pay", $"{url}/pay").WithClient("pay")
            .Finally("close", $"{url}/close")));
    }

    private sealed record Ticket(string Code);

    private sealed record Renamed(string Number);

    private sealed class Book : IUndoableStep<string>
    {
        public Task<SagaAnswer> RunAsync(string input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.DoneWith(new Ticket(input)));

        public Task<SagaAnswer> UndoAsync(string input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.DoneWith(new Ticket("An undo has no result.")));
    }

    private sealed class Close(ConcurrentQueue<string> calls) : ISagaStep<string>
    {
        public Task<SagaAnswer> RunAsync(string input, SagaCall call, CancellationToken stop)
        {
            calls.Enqueue($"{call.Outcome?.Id} {call.Outcome?.State} {call.Results.Get<Ticket>("a").Code}");
            return Task.FromResult(SagaAnswer.Done);
        }
    }

    private sealed class Hang : ISagaStep<string>
    {
        public Task<SagaAnswer> RunAsync(string input, SagaCall call, CancellationToken stop) =>
            new TaskCompletionSource<SagaAnswer>().Task;
    }
}
