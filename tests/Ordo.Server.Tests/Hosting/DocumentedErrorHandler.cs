using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing.Template;
using Ordo.Server.Features;
using Ordo.Server.Http;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Fails the test if a route returns an error code that the OpenAPI document does not list for it.</summary>
internal sealed class DocumentedErrorHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private static readonly byte[] OpenApiJson = File.ReadAllBytes(Repository.GetFullPath("proto/openapi.json"));

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var response = await base.SendAsync(request, cancellationToken);
        if (
            response.Content.Headers.ContentType?.MediaType == "application/problem+json"
            && FindRoute(request) is { } route
        )
        {
            var code = (string)JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!["code"]!;
            var words = GetDocumentation(route, request)
                .SelectMany(part => $"{part?["description"]}".Split(' ', ',', '.', '\n'));
            if (!words.Contains(code))
            {
                Assert.Fail($"{route.Name} returned the undocumented error {code}. Add it to the comment of the rpc.");
            }
        }

        return response;
    }

    private static RestRoute? FindRoute(HttpRequestMessage request)
    {
        var path = PathString.FromUriComponent(request.RequestUri!);
        return RouteCatalog.All.FirstOrDefault(route =>
            route.Method == request.Method.Method
            && new TemplateMatcher(TemplateParser.Parse(route.Pattern), []).TryMatch(path, [])
        );
    }

    /// <summary>Returns the parts of the document whose descriptions list the errors of a request.</summary>
    private static JsonNode?[] GetDocumentation(RestRoute route, HttpRequestMessage request)
    {
        var document = JsonNode.Parse(OpenApiJson)!;
        var components = document["components"]!;
        var path = document["paths"]![route.Pattern.Replace("**", "", StringComparison.Ordinal)]!;
        var operation = path[route.Method.ToLowerInvariant()]!;
        return
        [
            operation,
            document["tags"]!.AsArray().Single(tag => JsonNode.DeepEquals(tag!["name"], operation["tags"]![0])),
            components["responses"]!["Problem"],
            .. request.Headers.Select(header => components["parameters"]![header.Key]),
        ];
    }
}
