using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace Ordo.Server.Http;

/// <summary>Reads a route parameter such as <c>{**path}</c>, which matches the rest of the URL's path.</summary>
internal static class CatchAllParameter
{
    /// <summary>Decodes the parameter from the raw URL. The route value does not distinguish %2F from %252F.</summary>
    /// <exception cref="BindingException">The server has normalized the path, for example by removing "..".</exception>
    public static string Decode(HttpRequest request, string routeValue)
    {
        var context = request.HttpContext;
        var path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?', 2)[0];

        // The parameter is the route's last segment. Splitting the path yields an additional, empty first segment.
        var index = ((RouteEndpoint)context.GetEndpoint()!).RoutePattern.PathSegments.Count;
        var value = Uri.UnescapeDataString(path.Split('/', index + 1).ElementAtOrDefault(index) ?? "");
        return UnescapeSlashes(value) == UnescapeSlashes(routeValue)
            ? value
            : throw BindingException.Invalid(
                "Invalid path in the URL. Percent-encode each name as UTF-8, and do not use the names '.' and '..'."
            );

        static string UnescapeSlashes(string text) => text.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
    }
}
