// Books a flight and a hotel, waits for a person's approval, and pays. The README has the commands.
using Sampan;

var builder = WebApplication.CreateBuilder(args);
builder.AddSampanServices("trips");
var token = builder.Configuration["PaymentToken"] ?? "demo";
builder.Services.AddHttpClient("payments", http => http.DefaultRequestHeaders.Authorization = new("Bearer", token));
builder.Services.AddSaga<Trip>("trip", saga => saga
    .Post<Ticket>("flight", "http://trips/flight/book", undo: "http://trips/cancel")
    .Post("hotel", "http://trips/hotel/book", undo: "http://trips/cancel")
        .WithBody((trip, call) => new Stay(trip.City, call.Results.Get<Ticket>("flight").Code))
    .WaitFor("approval", TimeSpan.FromDays(3))
    .Post("pay", "http://trips/pay").WithClient("payments").WithCallLimit(TimeSpan.FromMinutes(2))
    .Finally("notify", "http://trips/notify"));
var bookings = new Bookings();
builder.Services.AddSingleton(bookings).AddPayouts().AddSubscriptions();

var app = builder.Build();
app.MapPut("/trips/{id}", async (string id, Trip trip, Saga<Trip> saga, CancellationToken stop) =>
{
    var result = await saga.RunAsync(trip, id, stop);
    result.Results.TryGet<Ticket>("flight", out var ticket);
    return new { result.State, result.WaitingFor, result.Reason, Flight = ticket?.Code };
});
app.MapPost("/trips/{id}/approve", (string id, Saga<Trip> saga) => saga.SignalAsync(id, "approval"));
app.MapPost("/trips/{id}/reject", (string id, string why, Saga<Trip> saga) => saga.RefuseAsync(id, "approval", why));
app.MapPayouts();
app.MapSubscriptions();

// These endpoints stand in for other services.
app.MapPost("/flight/book", (SagaCall call) => new Ticket(bookings.Book(call, $"SP{Random.Shared.Next(100, 1000)}")));
app.MapPost("/hotel/book", (SagaCall call, Stay stay) =>
    bookings.Book(call, $"{stay.City}, arriving on {stay.Flight}"));
app.MapPost("/cancel", (SagaCall call) => bookings.Cancel(call));
app.MapPost("/pay", (SagaCall call, Trip trip, HttpRequest request) =>
    request.Headers.Authorization == $"Bearer {token}"
        ? Results.Ok(bookings.Book(call, $"{trip.Price}"))
        : Results.Unauthorized());
app.MapPost("/notify", (SagaCall call, SagaEnd<Trip> end) => bookings.Book(call, $"{end.Id} {end.State}"));
app.MapGet("/bookings", () => bookings.All);
app.Run();

public sealed record Trip(string City, int Price);

public sealed record Ticket(string Code);

sealed record Stay(string City, string Flight);
