using Microsoft.EntityFrameworkCore;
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

var invoiceFormat = new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year) { IsChronological = true };
builder.Services.AddOrdoSequence("invoices", invoiceFormat);
builder.Services.AddOrdoSequence("credit-notes", invoiceFormat with { Format = "CN-{yyyy}-{id:00000}" });
builder.Services.AddLeaderService<NumberAudit>("shop-audit");
builder.Services.AddOrdoExceptionHandler();

var database = builder.Configuration.GetConnectionString("shop")
    ?? $"Data Source={Path.Combine(builder.Environment.ContentRootPath, "shop.db")}";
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
app.MapPost("/orders", ShopEndpoints.PlaceOrderAsync);
app.MapPost("/orders/{id}/cancel", ShopEndpoints.CancelOrderAsync);
app.MapGet("/documents", ShopEndpoints.ListDocumentsAsync);
app.MapHealthChecks("/health");
await app.RunAsync();
