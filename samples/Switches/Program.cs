using Ordo.Client;
using Switches;

var builder = WebApplication.CreateBuilder(args);
builder.AddOrdoMember(); // Three of these programs are a cluster: appsettings.json lists them. With AddOrdoClient() they would use one that runs elsewhere.
builder.Services.AddReplica<FeatureSwitches>("switches"); // Every program has the whole board in its memory, before it takes its first request.
builder.Services.AddProblemDetails();

var app = builder.Build();
app.UseExceptionHandler(
    new ExceptionHandlerOptions { StatusCodeSelector = failure => failure is OrdoException ? 503 : 500 }
); // Without a majority nothing changes.

// Changed in every program, in one order; the answer is what the switch was before.
app.MapPut("/switches/{name}", (string name, bool on, IReplica<FeatureSwitches> replica) =>
    replica.SubmitAsync(new SetSwitchCommand(name, on))
);

// From this program's own memory, without asking anybody.
app.MapGet("/switches/{name}", (string name, IReplica<FeatureSwitches> replica) =>
    replica.Read(state => state.On.Contains(name))
);
await app.RunAsync();
