using Microsoft.Extensions.Configuration;
using Shop.AppHost;

var builder = DistributedApplication.CreateBuilder(args);

// The cluster and the database share one directory, because they must be kept or deleted together.
var data = Path.GetFullPath(builder.Configuration["DataDirectory"] ?? "ordo-data", builder.AppHostDirectory);

// This sample runs the repository's own build. With the .NET tool Ordo.Cli, AddOrdo("ordo") is enough.
var ordo = builder.AddOrdo(
    "ordo",
    basePort: builder.Configuration.GetValue<int?>("BasePort"),
    dataDirectory: Path.Combine(data, "ordo"),
    programPath: RepositoryBuild.OrdoPath
);

builder
    .AddProject<Projects.Shop>("shop")
    .WithReference(ordo)
    .WaitFor(ordo)
    .WithEnvironment("ConnectionStrings__shop", $"Data Source={Path.Combine(data, "shop.db")}")
    .WithHttpEndpoint(builder.Configuration.GetValue("ShopPort", 5080), isProxied: false)
    .WithHttpHealthCheck("/health");

await builder.Build().RunAsync();
