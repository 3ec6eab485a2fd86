// Sends each request to the cell of its user. ../README.md says how to start it.
using Sampan;
using Yarp.ReverseProxy.Forwarder;

var builder = WebApplication.CreateBuilder(args);
builder.AddSampanServices("gateway");
builder.AddShardedNpgsql("shop");
builder.Services.AddHttpForwarder();

// This client finds the instances, and retries refused connections. Cookies and redirections belong to the user.
builder.Services.AddHttpClient("cells").ConfigurePrimaryHttpMessageHandler(
    () => new SocketsHttpHandler { UseCookies = false, AllowAutoRedirect = false, UseProxy = false });

var app = builder.Build();
var handlers = app.Services.GetRequiredService<IHttpMessageHandlerFactory>();
var cells = new HttpMessageInvoker(handlers.CreateHandler("cells"));
app.Map("/{user}/{**rest}", async (string user, HttpContext context, ShardedDataSource shop, IHttpForwarder yarp) =>
{
    var cell = shop.ServerOf(user);
    await yarp.SendAsync(context, $"http://_{cell}.orders", cells);
});
app.Run();
