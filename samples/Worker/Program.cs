using Worker;

var builder = Host.CreateApplicationBuilder(args);

// Connect to a cluster if one is configured. Otherwise, embed a member in this process.
if (builder.Configuration.GetSection("Ordo:Endpoints").Exists())
{
    builder.Services.AddOrdoClient();
}
else
{
    builder.AddOrdoMember();
}

builder.Services.AddHostedService<TicketPrinter>();
await builder.Build().RunAsync();
