var builder = WebApplication.CreateBuilder(args);
builder.AddSampan().AddGroup<Ledger>(1).Command<Pay>("pay");
builder.Services.AddGrpc();
var app = builder.Build();
app.UseSampanProblemDetails();
app.MapSampan().AllowAnonymous(); // For the CLI. In production, require authorization.
app.MapPut("/payments/{id}", (string id, Pay pay, Group<Ledger> group) =>
    group.ProposeAsync(pay, new CommandId(id, retention: TimeSpan.FromHours(1))));
app.MapGet("/accounts/{name}", (string name, Group<Ledger> group) => group.ReadAsync(ledger => ledger.BalanceOf(name)));
app.Run();
