using Ordo.Client;
using Switches;

var builder = WebApplication.CreateBuilder(args);
builder.AddOrdoMember(); // appsettings.json lists the three members. Use AddOrdoClient() for an external cluster.
builder.Services.AddOrdoReplica<FeatureSwitches>("switches"); // Loads the state before the first request is served.
builder.Services.AddProblemDetails();

var app = builder.Build();
app.UseExceptionHandler(
    new ExceptionHandlerOptions { StatusCodeSelector = failure => failure is OrdoException ? 503 : 500 }
); // Writes fail with status 503 when there is no quorum.

// Every instance applies changes in the same order. The response is the switch's previous value.
app.MapPut("/switches/{name}", (string name, bool on, IReplica<FeatureSwitches> replica) =>
    replica.SubmitAsync(new SetSwitchCommand(name, on))
);

// Reads use local memory and need no network request.
app.MapGet("/switches/{name}", (string name, IReplica<FeatureSwitches> replica) =>
    replica.Read(state => state.On.Contains(name))
);
await app.RunAsync();
