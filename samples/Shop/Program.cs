using Shop;

var builder = WebApplication.CreateBuilder(args);

// Connect to a cluster if one is configured. Otherwise, embed a member that stores its data under the content root.
// Both provide the same IOrdoClient interface.
if (builder.Configuration.GetSection("Ordo:Endpoints").Exists())
{
    builder.Services.AddOrdoClient();
    builder.Services.AddHealthChecks().AddOrdo();
}
else
{
    builder.AddOrdoMember();
    builder.Services.AddHealthChecks().AddOrdoMember();
}

builder.Services.AddSingleton(new ShopDatabase(Path.Combine(builder.Environment.ContentRootPath, "shop.db")));
builder.Services.AddSingleton<InvoiceService>();
builder.Services.AddSingleton<TimeProvider>(new ShopTimeZoneClock(builder.Configuration["TimeZone"]));

var app = builder.Build();
app.MapGet("/", ShopPage.Render);
app.MapPost("/orders", ShopEndpoints.PlaceOrderAsync);
app.MapPost("/orders/{id}/cancel", ShopEndpoints.CancelOrderAsync);
app.MapGet("/documents", (InvoiceService invoices) => invoices.ListDocuments());
app.MapHealthChecks("/health");
await app.RunAsync();
