using Invoices;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Ordo.Client;

var builder = WebApplication.CreateSlimBuilder(args);
builder.Services.AddOrdoClient();
builder.Services.AddOrdoSequence("invoices", new() { Format = "INV-{yyyy}-{id:00000}", Period = NumberPeriod.Year });
builder.Services.AddOrdoExceptionHandler();
builder.Services.AddHealthChecks().AddOrdo();

builder.Services.AddOrdoSequence("tickets", new SequenceOptions { Start = 1000 });
builder.Services.AddOrdoTopic("payments", new TopicOptions { Retention = new() { MaxAge = TimeSpan.FromDays(30) } });

builder.Services.AddSingleton<Revenue>();
builder.Services.AddOrdoConsumer<PaymentHandler>("payments", "revenue");

if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is { Length: > 0 })
{
    builder
        .Services.AddOpenTelemetry()
        .WithMetrics(metrics => metrics.AddMeter("Ordo.Client"))
        .WithTracing(traces =>
            traces
                .AddSource("Ordo.Client")
                .AddAspNetCoreInstrumentation(options => options.Filter = http => http.Request.Path != "/health")
        )
        .UseOtlpExporter();
}

var app = builder.Build();
app.UseExceptionHandler();
app.MapHealthChecks("/health");
app.MapPost("/orders/{id}/invoice", async (long id, DateOnly date, IOrdoClient ordo) =>
{
    var issued = await ordo.GetSequence("invoices").NextNumberAsync(date, idempotencyKey: $"order-{id}");
    return issued.Number;
});

app.MapPost("/tickets", async (IOrdoClient ordo) => $"{await ordo.GetSequence("tickets").NextAsync()}");
app.MapPost("/payments", async (long cents, IOrdoClient ordo) =>
{
    await ordo.GetTopic("payments").PublishAsync($"{cents}");
});
app.MapGet("/revenue", (Revenue revenue) => $"{revenue.Cents}");
await app.RunAsync();
