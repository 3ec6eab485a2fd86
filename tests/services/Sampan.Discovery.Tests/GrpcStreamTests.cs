using System.IO.Pipelines;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Balancing;
using Sampan.Base;
using Sampan.TestSupport.Clocks;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: the headers of a gRPC response do not make its call a success.</summary>
public sealed class GrpcStreamTests
{
    private readonly FrozenTime _time = new();
    private readonly Pipe _body = new();
    private readonly Target _sick = TargetOf("sick");
    private readonly Target _healthy = TargetOf("healthy");
    private readonly Balancer _balancer;

    public GrpcStreamTests() => _balancer = new Balancer(
        new ServiceCalls("pay", TimeSpan.Zero, _time, new Prng(1), NullLogger.Instance), [_sick, _healthy]);

    [Theory]
    [InlineData("message, status 0", false, false)]
    [InlineData("status 5", false, false)]
    [InlineData("message, status 14", false, true)]
    [InlineData("message, end", false, true)]
    [InlineData("break", false, true)]
    [InlineData("message, break", false, true)]
    [InlineData("cancel", false, true)]
    [InlineData("message, cancel", true, true)]
    [InlineData("message, cancel", false, false)]
    [InlineData("message", true, false)]
    public async Task A_stream_is_judged_by_its_end(string steps, bool hasDeadline, bool hasFailed)
    {
        using (var response = await CallAsync(hasDeadline))
        {
            var stream = await response.Content.ReadAsStreamAsync();
            foreach (var step in steps.Split(", "))
            {
                Assert.Equal(1, _sick.Calls.Running);
                using var cancel = new CancellationTokenSource();
                var reading = stream.ReadAsync(new byte[10], cancel.Token).AsTask();
                await (step is "cancel" ? cancel.CancelAsync() : AnswerAsync(response, step));
                await Task.WhenAny(reading);
            }
        }

        Assert.Equal((0, hasFailed), (_sick.Calls.Running, _sick.Calls.FailuresInRow > 0));
    }

    [Fact]
    public async Task An_instance_that_hangs_after_its_headers_is_avoided_without_a_deadline()
    {
        var call = _balancer.Begin(_healthy);
        _balancer.End(call, Outcome.Success, _balancer.Answered(call));
        using var response = await CallAsync(hasDeadline: false);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal([_healthy, _healthy], [_balancer.Choose(), _balancer.Choose()]);
    }

    private static Target TargetOf(string name) =>
        new(new InstanceCalls(new Uri($"http://{name}.test"), addedAt: null), Tier.Selected, 100, IsRegistered: true);

    private async Task AnswerAsync(HttpResponseMessage response, string step)
    {
        if (step is "message")
        {
            await _body.Writer.WriteAsync(new byte[5]);
            return;
        }

        if (step.Split(' ') is ["status", var status])
        {
            response.TrailingHeaders.Add("grpc-status", status);
        }

        await _body.Writer.CompleteAsync(step is "break" ? new IOException("reset") : null);
    }

    private async Task<HttpResponseMessage> CallAsync(bool hasDeadline)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _sick.Address);
        if (hasDeadline)
        {
            request.Headers.Add("grpc-timeout", "1S");
        }

        return await new Attempt(_balancer, _sick, isGrpc: true).SendAsync(
            (_, _) => Task.FromResult(new HttpResponseMessage { Content = new StreamContent(_body.Reader.AsStream()) }),
            request,
            default);
    }
}
