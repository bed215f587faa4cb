using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>GET /v1/sequences/{name}/keys/{key}</c>: what a key got.</summary>
internal sealed class IdempotencyKeyEndpoint(HttpFrontEnd frontEnd)
{
    private const int PathSegmentCountBeforeKey = 5; // Of its path, the empty one before the first slash included.

    // A key may hold slashes, which stand in the path as they are or as %2F.
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGet("/v1/sequences/{name}/keys/{**key}", GetAsync)
            .WithApiDocsAndValidation(
                GetAsync,
                "sequences",
                "getIdempotencyKey",
                "What a key got.",
                ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The sequence."),
                ApiDocs.PathParameter("key", OpenApiSchemas.IdempotencyKey, "The key, percent-encoded."),
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The ids that were given under the key.",
                    OpenApiSchemas.IdempotencyKeyResponse
                ),
                ApiDocs.ProblemResponses(400, 404, 503)
            );

    private async Task GetAsync(HttpContext context)
    {
        if (!SequenceEndpoints.TryGetRouteNameOrWriteProblem(context, out var name))
        {
            return;
        }

        var key = GetKeyFromPath(context);
        if (IdempotencyKeyRules.Validate(key) is { } error)
        {
            HttpProblem.Invalid(error).Write(context.Response);
            return;
        }

        var lookup = await frontEnd.ReadStateOrWriteProblemAsync(context, state => new IdempotencyKeyLookupResult(
            state.Sequences.TryGet(name, out _),
            state.Sequences.TryGetIdempotencyKeyInfo(name, key, state.ClusterTimeMs, out var keyInfo),
            keyInfo
        ));
        if (lookup is { HasSequence: false })
        {
            CommandProblemFactory.UnknownSequence(name).Write(context.Response);
        }
        else if (lookup is { HasKey: false })
        {
            new HttpProblem(
                StatusCodes.Status404NotFound,
                "key-not-found",
                $"The sequence '{name}' holds no key '{key}'."
            ).Write(context.Response);
        }
        else if (lookup is not null)
        {
            JsonResponse.Write(context.Response, writer =>
            {
                writer.WriteString("name", name);
                writer.WriteString("key", key);
                writer.WriteNumber("first", lookup.KeyInfo.FirstId);
                writer.WriteNumber("last", lookup.KeyInfo.LastId);
                if (lookup.KeyInfo.NumberTemplate is { } form)
                {
                    writer.WriteString("text", form.Format(lookup.KeyInfo.FirstId));
                    writer.WriteString("date", form.DocumentDateText);
                    writer.WriteBoolean("void", lookup.KeyInfo.IsVoided);
                }

                writer.WriteString("keyExpires", UnixTime.ToIsoString(lookup.KeyInfo.ExpiresAtMs));
            });
        }
    }

    /// <summary>The key as it was sent, because the decoded path no longer tells a slash from %2F.</summary>
    private static string GetKeyFromPath(HttpContext context)
    {
        var path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?', 2)[0];
        var segments = path.Split('/', PathSegmentCountBeforeKey + 1);
        var key =
            segments.Length > PathSegmentCountBeforeKey
                ? Uri.UnescapeDataString(segments[PathSegmentCountBeforeKey])
                : "";
        // A path that is not spelled as it is routed (with dot segments, for instance) has another key here: then there
        // is none.
        return UnescapeSlashes(key) == UnescapeSlashes((string?)context.Request.RouteValues["key"]) ? key : "";
    }

    private static string? UnescapeSlashes(string? key) => key?.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);

    private sealed record IdempotencyKeyLookupResult(bool HasSequence, bool HasKey, IdempotencyKeyInfo KeyInfo);
}
