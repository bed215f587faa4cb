using Shop;

var builder = WebApplication.CreateBuilder(args);

// A cluster is named: its client. None is named: a member in this process, with its data below the content root. What
// follows cannot tell the two apart.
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
