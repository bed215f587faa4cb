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

var shop = builder
    .AddProject<Projects.Shop>("shop")
    .WithReference(ordo)
    .WaitFor(ordo)
    .WithHttpEndpoint(builder.Configuration.GetValue("ShopPort", 5080), isProxied: false)
    .WithHttpHealthCheck("/health");

if (builder.ExecutionContext.IsRunMode)
{
    shop.WithEnvironment("ConnectionStrings__shop", $"Data Source={Path.Combine(data, "shop.db")}");
}

await builder.Build().RunAsync();
