// Reminders as delayed messages. A handler that fails causes retries, a dead letter and an alarm.
//
// The cluster:       sampan dev
// The service:       dotnet run -- --urls http://127.0.0.1:5001
// In five seconds:   curl -X POST http://127.0.0.1:5001/ann/call-bob/5
// Break the handler: sampan config set reminders MailServer=down
//                    curl -X POST http://127.0.0.1:5001/ann/buy-milk/0
// See the failure:   sampan alarms
//                    sampan dead reminders mail
// Repair it:         sampan config set reminders MailServer=up
//                    sampan dead reminders mail retry
using Sampan;

var builder = WebApplication.CreateBuilder(args);
builder.AddSampanServices("reminders");
builder.Services.AddMessageHandler<Reminder, Mailer>("reminders")
    .Group("mail")
    .Unordered() // Otherwise, a failed reminder holds back the later ones of its user, and is no dead letter.
    .RetryAfter(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)); // By default, the retries take over an hour.

var app = builder.Build();
app.MapPost("/{user}/{text}/{seconds}", (string user, string text, uint seconds, MessageSender sender) =>
    sender.SendLaterAsync("reminders", new Reminder(user, text), user, TimeSpan.FromSeconds(seconds), default));
app.Run();

sealed record Reminder(string User, string Text);

sealed class Mailer(IConfiguration configuration) : IMessageHandler<Reminder>
{
    public Task HandleAsync(ReceivedMessage<Reminder> message, CancellationToken stop) =>
        configuration["MailServer"] is "down"
            ? throw new IOException("The mail server is down.")
            : Console.Out.WriteLineAsync($"Mail to {message.Value.User}: {message.Value.Text}");
}
