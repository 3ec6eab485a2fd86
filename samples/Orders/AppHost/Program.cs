// Starts both services and a cluster of three members, without containers. Aspire's dashboard shows all of them.
//
// Start:     dotnet run, which needs Aspire's CLI or dnx in PATH
// Order:     curl -X POST URL, which the dashboard shows for orders
// Failure:   stop a member in the dashboard, and order again
var builder = DistributedApplication.CreateBuilder(args);
var cluster = builder.AddSampan("cluster", members: 3);
builder.AddDotnetProject("payments", "../Payments/Payments.csproj").WithHttpEndpoint().WithReplicas(2)
    .WithReference(cluster).WaitFor(cluster);
builder.AddDotnetProject("orders", "../Orders/Orders.csproj").WithHttpEndpoint()
    .WithReference(cluster).WaitFor(cluster);
builder.Build().Run();
