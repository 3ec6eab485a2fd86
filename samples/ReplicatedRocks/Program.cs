// The rooms of a hotel, in a RocksDB database that all instances have. A booking gets all its rooms or none.
//
//   dotnet run -- --urls http://127.0.0.1:5001
//   curl http://127.0.0.1:5001/bookings --json '{"day":7,"name":"ann","rooms":["A1","A2"]}'   # prints 2
//   curl http://127.0.0.1:5001/bookings --json '{"day":7,"name":"bob","rooms":["A3","A2"]}'   # is refused
//   curl http://127.0.0.1:5001/days/7   # prints {"A1":"ann","A2":"ann"}
var builder = WebApplication.CreateBuilder(args);
builder.AddSampan().AddGroup<Hotel>(1).Command<Book>("book");
var app = builder.Build();
app.UseSampanProblemDetails();
app.MapPost("/bookings", (Book book, Group<Hotel> group) => group.ProposeAsync(book));
app.MapGet("/days/{day}", (int day, Group<Hotel> group) => group.ReadAsync(hotel => hotel.BookingsOn(day)));
app.Run();

sealed class Hotel : RocksState
{
    public Dictionary<string, string> BookingsOn(int day) =>
        ScanPrefix($"{day}/").ToDictionary(room => room.Key.Split('/', 2)[1], room => room.Value);
}

sealed record Book(int Day, string Name, string[] Rooms) : ICommand<Hotel, int>
{
    public int Apply(Hotel state, CommandContext context)
    {
        foreach (var room in Rooms)
        {
            if (state.Get($"{Day}/{room}") is not null)
            {
                // This also frees the rooms that the booking has taken so far.
                throw new CommandException($"{room} is taken.");
            }

            state.Put($"{Day}/{room}", Name);
        }

        return Rooms.Length;
    }
}
