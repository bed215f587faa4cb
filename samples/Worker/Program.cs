using Worker;

var builder = Host.CreateApplicationBuilder(args);

// Connect to a cluster if one is configured. Otherwise, embed a member in this process.
if (builder.Configuration.GetSection("Ordo:Endpoints").Exists())
{
    builder.Services.AddOrdoClient();
}
else
{
    // The member uses Raft unless the setting Ordo:backend selects the optional etcd backend.
    builder.AddOrdoMember(options => options.AddEtcdBackend());
}

builder.Services.AddHostedService<TicketPrinter>();
await builder.Build().RunAsync();
