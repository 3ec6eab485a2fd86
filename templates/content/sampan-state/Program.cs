var builder = WebApplication.CreateBuilder(args);
builder.AddSampan().AddGroup(1, Stock.Commands);
builder.Services.AddHealthChecks().AddSampan();

var app = builder.Build();
app.UseSampanProblemDetails();
app.MapHealthChecks("/health");
app.MapGet("/", (Group<Stock> stock) => stock.ReadAsync(state => state.Items.ToDictionary()));
app.MapPost("/{item}", (string item, int count, Group<Stock> stock) => stock.ProposeAsync(new Change(item, count)));
app.Run();
