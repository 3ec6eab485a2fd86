using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;

namespace Sampan.Messaging;

/// <summary>Reads the JSON of a message, and calls the application's handler in a new scope.</summary>
internal sealed class HandlerCall<T, THandler>(
    IServiceScopeFactory scopes, JsonSerializerOptions json, HandlerSettings settings)
    where THandler : IMessageHandler<T>
{
    /// <summary>Is told when the work of the inbox begins.</summary>
    public InboxAttempts? Attempts { get; init; }

    /// <summary>Calls the handler once.</summary>
    public async Task CallAsync(ConsumeResult<byte[]?, byte[]?> received, int attempt, CancellationToken stop)
    {
        // The handler can block its thread. The caller must still be able to stop waiting for it.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var message = new ReceivedMessage<T>(Read(received.Message.Value, MessageTypes.Read(received.Message)))
        {
            Id = MessageHeaders.IdOf(received),
            Key = received.Message.Key is { } key ? Encoding.UTF8.GetString(key) : null,
            Attempt = attempt,
            Headers = MessageHeaders.OfSender(received.Message),
            Receiver = settings.Name,
            Tenant = MessageHeaders.TenantOf(received.Message),
            Attempts = Attempts,
        };
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            message.Uses = new InboxUses(scope.ServiceProvider);

            // The scope disposes only what it has created.
            var registered = scope.ServiceProvider.GetService<THandler>();
            var handler = registered ?? ActivatorUtilities.CreateInstance<THandler>(scope.ServiceProvider);
            try
            {
                await handler.HandleAsync(message, stop).ConfigureAwait(false);
            }
            finally
            {
                if (registered is null && handler is IAsyncDisposable asynchronous)
                {
                    await asynchronous.DisposeAsync().ConfigureAwait(false);
                }
                else if (registered is null)
                {
                    (handler as IDisposable)?.Dispose();
                }
            }
        }

        if (message.LastAnswer is { IsDone: false } answer)
        {
            throw new RejectedMessageException(answer.Reason);
        }
    }

    private T Read(byte[]? value, string[] types) => (value, settings) switch
    {
        (null, { AllowsNull: true }) => default!, // AllowNull has checked that T can be null.
        (null, { IsRaw: true }) => throw new RejectedMessageException(
            "The message has no value. To receive such messages, add AllowNull() to the handler."),
        (T bytes, { IsRaw: true }) => bytes,
        (_, { IsRaw: true }) => Utf8.IsValid(value) && Encoding.UTF8.GetString(value ?? []) is T text
            ? text
            : throw new RejectedMessageException("The message is not UTF-8 text."),
        _ => ReadJson(value, types),
    };

    private T ReadJson(ReadOnlySpan<byte> value, string[] types)
    {
        try
        {
            var text = value.StartsWith(Encoding.UTF8.Preamble) ? value[Encoding.UTF8.Preamble.Length..] : value;
            var type = MessageTypes.Select(typeof(T), types, text, json);
            return JsonSerializer.Deserialize(text, type, json) is T read ? read
                : settings.AllowsNull ? Read(value: null, types)
                : throw new JsonException("The value is null.");
        }
        catch (JsonException failure)
        {
#pragma warning disable MA0054 // The failure quotes the message, so it must not reach the log as an inner exception.
            throw new RejectedMessageException(
                $"The message is not the JSON of {typeof(T).Name}: {PlainText.Line(failure.Message)}");
#pragma warning restore MA0054
        }
    }
}
