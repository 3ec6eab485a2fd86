using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>An instance of the application. It has one call for its database, and no call of an inbox.</summary>
internal static class RegistrationProgram
{
    /// <summary>The topic and the consumer group of each handler.</summary>
    public static IReadOnlyList<(string Topic, string Group)> Consumers { get; } =
        [("submitted", "notices"), ("submitted", "events"), ("validated", "events"), ("letters", "events")];

    /// <summary>Runs until the process ends.</summary>
    /// <param name="address">Where it listens.</param>
    /// <param name="other">The other instance, which runs the step behind HTTP.</param>
    /// <param name="database">How it connects to its database.</param>
    /// <param name="settings">Settings, as on a command line.</param>
    public static async Task RunAsync(string address, string other, string database, string[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder(settings);
        builder.WebHost.UseUrls(address);
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft", LogLevel.Critical);
        builder.AddSampanServices("events");
        builder.Services.AddDbContext<EventContext>(options => options.UseNpgsql(database));
        builder.Services.AddTransactions<EventContext>();
        builder.Services.AddSingleton<Handlers.Validator>();
        Hurry(builder.Services.AddMessageHandler<Handlers.Submitted, Handlers.Notify>("submitted").Group("notices"));
        Hurry(builder.Services.AddMessageHandler<Handlers.Submitted, Handlers.Validate>("submitted"));
        Hurry(builder.Services.AddMessageHandler<Handlers.Validated, Handlers.Signal>("validated"));
        Hurry(builder.Services.AddMessageHandler<Handlers.Letter, Handlers.Mail>("letters"));
        builder.Services.AddSaga<Registration>("admission", saga =>
        {
            // With the defaults, a slow machine would undo sagas, or forget their results before the check.
            saga.TimeLimit = TimeSpan.FromHours(1);
            saga.KeepResults = TimeSpan.FromDays(1);
            saga.Step<Steps.Ticket>("ticket")
                .WaitFor("validation", TimeSpan.FromHours(1))
                .Post("charge", $"{other}/charge");
        });
        await using var application = builder.Build();
        application.MapStep<Registration, Steps.Charge>("/charge").AllowAnonymous();
        application.MapPost("/", AnswerAsync);
        await application.StartAsync();
        await Console.Out.WriteLineAsync($"listens {address}");
        await application.WaitForShutdownAsync();
    }

    // The defaults would let the test wait for minutes after a failure.
    private static void Hurry(MessageHandlerBuilder handler) => handler
        .RetryAfter([.. Enumerable.Repeat(TimeSpan.FromMilliseconds(500), 100)])
        .ConfigureClient(client => client.SessionTimeoutMs = 3000);

    private static async Task<IResult> AnswerAsync(
        Registration registration, Transactions<EventContext> transactions, CancellationToken stop)
    {
        try
        {
            await transactions.RunAsync((Desk desk) => desk.SubmitAsync(registration, stop), stop);
            return Results.Ok();
        }
        catch (DbUpdateException failure)
            when (failure.InnerException is PostgresException { SqlState: PostgresErrorCodes.UniqueViolation })
        {
            return Results.Conflict();
        }
        catch (NotSupportedException)
        {
            return Results.UnprocessableEntity();
        }
    }

    private sealed class Desk(EventContext events, MessageSender sender, Saga<Registration> saga)
    {
        public async Task SubmitAsync(Registration registration, CancellationToken stop)
        {
            events.Registrations.Add(registration);
            await sender.SendAsync("submitted", new Handlers.Submitted(registration), registration.Attendee, stop);
            await saga.StartAsync(registration, registration.Id, stop);
            await events.SaveChangesAsync(stop);
            if (registration.Trouble == Trouble.RequestFails)
            {
                throw new NotSupportedException("The request fails after its save.");
            }
        }
    }
}
