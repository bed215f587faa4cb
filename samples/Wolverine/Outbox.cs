// Publishes a message for each invoice number through Wolverine's outbox, in the transaction that stores the number.
// Run it with the connection string of an empty PostgreSQL database: dotnet run Outbox.cs -- "Host=localhost;..."
#:package Npgsql.EntityFrameworkCore.PostgreSQL@10.0.3
#:package Ordo.EntityFrameworkCore@1.0.0-rc.2
#:package Ordo.Testing@1.0.0-rc.2
#:package WolverineFx.EntityFrameworkCore@6.64.2
#:package WolverineFx.Postgresql@6.64.2
#:package WolverineFx.RuntimeCompilation@6.64.2
#:property PublishAot=false
#:property ManagePackageVersionsCentrally=false

using System.Threading.Channels;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Testing;
using Wolverine;
using Wolverine.EntityFrameworkCore;
using Wolverine.Postgresql;

// A real application calls AddOrdoClient() instead of starting a member in memory.
await using var ordo = await OrdoTestMember.StartAsync();
var builder = Host.CreateEmptyApplicationBuilder(settings: null);
builder.Services.AddSingleton(ordo.Client);
builder.Services.AddDbContextWithWolverineIntegration<Billing>(options => options.UseNpgsql(args[0]).UseOrdo());
builder.UseWolverine(wolverine =>
{
    wolverine.PersistMessagesWithPostgresql(args[0]);
    wolverine.UseEntityFrameworkCoreTransactions();
    wolverine.Policies.UseDurableLocalQueues();
});
builder.Services.AddOrdoNumbering<Billing>(numbering =>
{
    numbering
        .For<Invoice>()
        .UseSequence("billing.invoices")
        .CreateWith(new SequenceOptions { Format = "INV-{id}" })
        .OnNumbered(
            async (invoice, _, services, _) =>
                await GetOutbox(services).PublishAsync(new InvoiceIssued(invoice.Number!))
        );
    numbering.OnCommitted((services, _) => GetOutbox(services).FlushOutgoingMessagesAsync());
});

using var host = builder.Build();
await using var scope = host.Services.CreateAsyncScope();
var db = scope.ServiceProvider.GetRequiredService<Billing>();
await db.Database.EnsureCreatedAsync();
await host.StartAsync();

db.AddRange(new Invoice(), new Invoice(), new Invoice());
await db.SaveChangesAsync();
await foreach (var number in InvoiceIssuedHandler.Sent.Reader.ReadAllAsync().Take(3))
{
    Console.WriteLine($"Sent {number}");
}

await host.StopAsync();

static IDbContextOutbox<Billing> GetOutbox(IServiceProvider services) =>
    services.GetRequiredService<IDbContextOutbox<Billing>>();

public sealed record InvoiceIssued(string Number);

/// <summary>Stands for the code that emails an invoice.</summary>
public static class InvoiceIssuedHandler
{
    public static Channel<string> Sent { get; } = Channel.CreateUnbounded<string>();

    public static void Handle(InvoiceIssued message) => Sent.Writer.TryWrite(message.Number);
}

public sealed class Invoice
{
    public long Id { get; set; }

    public string? Number { get; set; }

    public DateOnly IssuedOn { get; set; } = DateOnly.FromDateTime(DateTime.Today);
}

public sealed class Billing(DbContextOptions<Billing> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<Invoice>().HasOrdoNumber(invoice => invoice.Number, invoice => invoice.IssuedOn);
}
