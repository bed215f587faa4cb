using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.OpenApi;

namespace Ordo.Server.Http;

/// <summary>
/// Holds requests of the API against what their route declares for OpenAPI: nothing a client wrote is passed over.
/// </summary>
/// <remarks>
/// A mistyped <c>create=false</c> would create, and a key that a route does not keep would promise what nobody holds.
/// </remarks>
internal sealed class RequestParameterValidator
{
    public const string IdempotencyKeyHeader = "Idempotency-Key";

    private static readonly PathString ApiPrefix = "/v1";

    private readonly List<string> _allowedQueryParameters;
    private readonly bool _acceptsIdempotencyKey;
    private readonly bool _declaresBadRequestResponse;

    public RequestParameterValidator(IEnumerable<Action<OpenApiOperation>> parts)
    {
        var operation = new OpenApiOperation { Responses = [] };
        foreach (var part in parts)
        {
            part(operation);
        }

        var declared = operation.Parameters ?? [];
        _allowedQueryParameters =
        [
            .. declared
                .Where(parameter => parameter.In == ParameterLocation.Query)
                .Select(parameter => parameter.Name!),
        ];
        _acceptsIdempotencyKey = declared.Any(parameter => parameter.Name == IdempotencyKeyHeader);
        _declaresBadRequestResponse = operation.Responses.ContainsKey("400");
    }

    /// <summary>
    /// Stands between routing and the routes; outside of the API everything passes, for whoever watches a member.
    /// </summary>
    public static void Use(IApplicationBuilder app) =>
        app.Use(next =>
            context =>
            {
                if (
                    context.GetEndpoint()?.Metadata.GetMetadata<RequestParameterValidator>()?.Validate(context.Request)
                    is not { } problem
                )
                {
                    return next(context);
                }

                problem.Write(context.Response);
                return Task.CompletedTask;
            }
        );

    private HttpProblem? Validate(HttpRequest request)
    {
        if (
            !_declaresBadRequestResponse
            || !request.Path.StartsWithSegments(ApiPrefix, StringComparison.OrdinalIgnoreCase)
        )
        {
            return null;
        }

        return request.QueryString.HasValue && ValidateQuery(request.Query) is { } problem
            ? problem
            : RejectUnsupportedIdempotencyKey(request);
    }

    private HttpProblem? ValidateQuery(IQueryCollection query)
    {
        foreach (var (name, values) in query)
        {
            if (!_allowedQueryParameters.Contains(name, StringComparer.OrdinalIgnoreCase)) // As routes look them up.
            {
                return HttpProblem.Invalid(
                    $"There is no query parameter {ClientInputText.QuoteAndTruncate(name)} here; allowed: {AllowedParametersText}."
                );
            }

            if (values.Count > 1)
            {
                return HttpProblem.Invalid(
                    $"The query parameter {name} is given {values.Count} times: {string.Join(" and ", values.Select(ClientInputText.QuoteAndTruncate))}; allowed: {AllowedParametersText}."
                );
            }
        }

        return null;
    }

    private HttpProblem? RejectUnsupportedIdempotencyKey(HttpRequest request) =>
        _acceptsIdempotencyKey
        || HttpMethods.IsGet(request.Method)
        || HttpMethods.IsHead(request.Method)
        || !request.Headers.ContainsKey(IdempotencyKeyHeader)
            ? null
            : HttpProblem.Invalid(
                $"Only POST /v1/sequences/{{name}}/next and POST /v1/topics/{{name}}/messages take an {IdempotencyKeyHeader}. Send this request without one."
            );

    private string AllowedParametersText =>
        _allowedQueryParameters.Count == 0 ? "none" : $"{string.Join(", ", _allowedQueryParameters)}, each once";
}
