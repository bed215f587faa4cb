using Microsoft.EntityFrameworkCore;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Ordo.Client;
using Shop;

var builder = WebApplication.CreateBuilder(args);

// Connect to a cluster if there is a connection string, as under Aspire. Otherwise, embed a member.
if (builder.Configuration.GetConnectionString("ordo") is not null)
{
    builder.Services.AddOrdoClient().AddHealthChecks().AddOrdo();
}
else
{
    builder.AddOrdoMember();
    builder.Services.AddHealthChecks().AddOrdoMember();
}

// Aspire sets this variable. "Ordo" is the name of the embedded member's meter and activity source.
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is { Length: > 0 })
{
    builder
        .Services.AddOpenTelemetry()
        .WithMetrics(metrics => metrics.AddMeter("Ordo.Client", "Ordo"))
        .WithTracing(traces =>
            traces
                .AddSource("Ordo.Client", "Ordo")
                .AddAspNetCoreInstrumentation(options => options.Filter = http => http.Request.Path != "/health")
        )
        .UseOtlpExporter();
}

builder.Services.AddOrdoNumbering<ShopContext>(numbering =>
{
    builder.Configuration.Bind("Numbering", numbering);
    numbering.UseTenants(
        getTenant: shop => shop.Tenant,
        setTenant: (services, name) => services.GetRequiredService<CurrentTenant>().Name = name
    );
    numbering.For<Document>().WithTenant(document => document.Tenant).UseReference(document => document.OrderId);
    var yearly = new SequenceOptions
    {
        Format = "INV-{yyyy}-{id:00000}",
        Period = NumberPeriod.Year,
        Chronological = true,
    };
    numbering
        .For<Invoice>()
        .When(invoice => invoice.Date is not null)
        .UseSequence(invoice => Invoice.GetSequence(invoice.Tenant))
        .CreateWith(yearly)
        .Chain((invoice, previous) => invoice.Hash = invoice.ComputeHash(previous));
    numbering
        .For<CreditNote>()
        .UseSequence(note => $"shop.{note.Tenant}.credit-notes")
        .CreateWith(yearly with { Format = "CN-{yyyy}-{id:00000}" });
});
builder.Services.AddOrdoLeaderService<NumberAudit>("shop.audit");
builder.Services.AddOrdoExceptionHandler();

var database = builder.Configuration.GetConnectionString("shop")
    ?? $"Data Source={Path.Combine(builder.Environment.ContentRootPath, "shop.db")}";
builder.Services.AddScoped<CurrentTenant>();
builder.Services.AddDbContext<ShopContext>(options => options.UseSqlite(database).UseOrdo());
builder.Services.AddSingleton<TimeProvider>(new ShopTimeZoneClock(builder.Configuration["TimeZone"]));
builder.Services.AddValidation();
builder.Services.Configure<RouteHandlerOptions>(options => options.ThrowOnBadRequest = false); // Bad JSON gets 400.

var app = builder.Build();
await using (var scope = app.Services.CreateAsyncScope())
{
    await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.EnsureCreatedAsync();
}

app.UseExceptionHandler();
app.MapGet("/", ShopEndpoints.GetPage);
app.MapHealthChecks("/health");

// A real application takes the tenant from the authenticated user, because each new tenant creates sequences.
var tenant = app.MapGroup("/tenants/{tenant:alpha:maxlength(40)}");
tenant.AddEndpointFilter(ShopEndpoints.SetTenantAsync);
tenant.MapPost("/orders", ShopEndpoints.PlaceOrderAsync);
tenant.MapPost("/orders/{id}/confirm", ShopEndpoints.ConfirmOrderAsync);
tenant.MapPost("/orders/{id}/cancel", ShopEndpoints.CancelOrderAsync);
tenant.MapGet("/documents", ShopEndpoints.ListDocumentsAsync);
tenant.MapGet("/chain", ShopEndpoints.VerifyChainAsync);
await app.RunAsync();
