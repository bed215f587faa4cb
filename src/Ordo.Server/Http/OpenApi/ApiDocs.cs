using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.OpenApi;

namespace Ordo.Server.Http.OpenApi;

/// <summary>Describes a route for <c>/openapi/v1.json</c>, beside the route itself.</summary>
/// <remarks>
/// Routes parse by hand, so that reflection finds no parameters; a test holds the description against the routes.
/// </remarks>
internal static class ApiDocs
{
    public static void ConfigureDocument(OpenApiOptions options) =>
        options.AddDocumentTransformer(
            (document, _, _) =>
            {
                document.Info.Title = "Ordo";
                document.Info.Version = "v1";
                document.Info.Description =
                    "Gap-free sequences in one replicated order. Every request works on every member. Errors are application/problem+json "
                    + "with a word for programs in code: 503 means not done, 504 means unknown: retry with the same key.";
                return Task.CompletedTask;
            }
        );

    /// <summary>
    /// Adds a route to the document; <see cref="RequestParameterValidator"/> holds requests against what it declares here.
    /// </summary>
    public static void WithApiDocsAndValidation(
        this IEndpointConventionBuilder route,
        RequestDelegate handler,
        string tag,
        string operationId,
        string summary,
        params Action<OpenApiOperation>[] parts
    )
    {
        // The document lists endpoints that name their method; a bare request delegate does not.
        route.WithMetadata(handler.Method, new TagsAttribute(tag), new RequestParameterValidator(parts));
        route.AddOpenApiOperationTransformer(
            (operation, _, _) =>
            {
                operation.OperationId = operationId;
                operation.Summary = summary;
                operation.Responses = [];
                foreach (var part in parts)
                {
                    part(operation);
                }

                return Task.CompletedTask;
            }
        );
    }

    public static Action<OpenApiOperation> PathParameter(string name, OpenApiSchema schema, string description) =>
        DescribeParameter(name, ParameterLocation.Path, schema, description, required: true);

    public static Action<OpenApiOperation> QueryParameter(string name, OpenApiSchema schema, string description) =>
        DescribeParameter(name, ParameterLocation.Query, schema, description, required: false);

    public static Action<OpenApiOperation> HeaderParameter(string name, OpenApiSchema schema, string description) =>
        DescribeParameter(name, ParameterLocation.Header, schema, description, required: false);

    public static Action<OpenApiOperation> SessionHeaderParameters() =>
        HeaderParameter(
            SessionHeaders.SessionIdHeader,
            OpenApiSchemas.PositiveInteger,
            "The session; with it, the request is executed once."
        )
        + HeaderParameter(
            SessionHeaders.RequestNumberHeader,
            OpenApiSchemas.PositiveInteger,
            "The request's number within the session, from 1 on."
        )
        + HeaderParameter(
            SessionHeaders.LowestAwaitedRequestHeader,
            OpenApiSchemas.PositiveInteger,
            "The lowest request number whose answer the client still waits for."
        );

    public static Action<OpenApiOperation> ReadLevelParameter() =>
        QueryParameter(
            "read",
            OpenApiSchemas.StringEnum("linearizable", "local"),
            "local reads this member's state as it is; the header Ordo-Read tells which it was."
        );

    public static Action<OpenApiOperation> DescribeRequestBody(OpenApiSchema schema) =>
        DescribeRequestBody(JsonResponse.ContentType, schema);

    public static Action<OpenApiOperation> DescribeRequestBody(string contentType, OpenApiSchema schema) =>
        operation =>
            operation.RequestBody = new OpenApiRequestBody
            {
                Content = new Dictionary<string, OpenApiMediaType> { [contentType] = new() { Schema = schema } },
            };

    public static Action<OpenApiOperation> DescribeResponse(int status, string description, OpenApiSchema schema) =>
        DescribeResponse(status, description, JsonResponse.ContentType, schema);

    public static Action<OpenApiOperation> DescribeResponse(int status, string description) =>
        operation => operation.Responses!.Add($"{status}", new OpenApiResponse { Description = description });

    public static Action<OpenApiOperation> DescribeResponse(
        int status,
        string description,
        string contentType,
        OpenApiSchema schema
    ) =>
        operation =>
            operation.Responses!.Add(
                $"{status}",
                new OpenApiResponse
                {
                    Description = description,
                    Content = new Dictionary<string, OpenApiMediaType> { [contentType] = new() { Schema = schema } },
                }
            );

    /// <summary>The same answer in another type, for who accepts that.</summary>
    public static Action<OpenApiOperation> DescribeAlternativeContentType(
        int status,
        string contentType,
        OpenApiSchema schema,
        string description
    ) =>
        operation =>
        {
            var response = (OpenApiResponse)operation.Responses![$"{status}"];
            response.Description += $" {description}";
            response.Content!.Add(contentType, new OpenApiMediaType { Schema = schema });
        };

    public static Action<OpenApiOperation> ProblemResponses(params int[] statuses) =>
        operation =>
        {
            foreach (var status in statuses)
            {
                DescribeResponse(
                    status,
                    ReasonPhrases.GetReasonPhrase(status),
                    HttpProblem.ContentType,
                    OpenApiSchemas.ProblemDetails
                )(operation);
            }
        };

    private static Action<OpenApiOperation> DescribeParameter(
        string name,
        ParameterLocation location,
        OpenApiSchema schema,
        string description,
        bool required
    ) =>
        operation =>
        {
            operation.Parameters ??= [];
            operation.Parameters.Add(
                new OpenApiParameter
                {
                    Name = name,
                    In = location,
                    Schema = schema,
                    Description = description,
                    Required = required,
                }
            );
        };
}
