namespace Shop;

/// <summary>Serves the home page, which has an order form and the list of documents.</summary>
internal static class ShopPage
{
    public static IResult Render() =>
        Results.Stream(typeof(ShopPage).Assembly.GetManifestResourceStream("page.html")!, "text/html; charset=utf-8");
}
