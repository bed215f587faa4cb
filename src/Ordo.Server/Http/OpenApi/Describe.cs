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
internal static class Describe
{
    public static void Document(OpenApiOptions options) =>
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
    /// Adds a route to the document; <see cref="DeclaredParameters"/> holds requests against what it declares here.
    /// </summary>
    public static void As(
        this IEndpointConventionBuilder route,
        RequestDelegate handler,
        string tag,
        string id,
        string summary,
        params Action<OpenApiOperation>[] parts
    )
    {
        // The document lists endpoints that name their method; a bare request delegate does not.
        route.WithMetadata(handler.Method, new TagsAttribute(tag), new DeclaredParameters(parts));
        route.AddOpenApiOperationTransformer(
            (operation, _, _) =>
            {
                operation.OperationId = id;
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

    public static Action<OpenApiOperation> InPath(string name, OpenApiSchema schema, string what) =>
        Parameter(name, ParameterLocation.Path, schema, what, required: true);

    public static Action<OpenApiOperation> InQuery(string name, OpenApiSchema schema, string what) =>
        Parameter(name, ParameterLocation.Query, schema, what, required: false);

    public static Action<OpenApiOperation> InHeader(string name, OpenApiSchema schema, string what) =>
        Parameter(name, ParameterLocation.Header, schema, what, required: false);

    public static Action<OpenApiOperation> InSession() =>
        InHeader(SessionHeaders.Session, Schemas.Positive, "The session; with it, the request is executed once.")
        + InHeader(SessionHeaders.Request, Schemas.Positive, "The request's number within the session, from 1 on.")
        + InHeader(
            SessionHeaders.LowestAwaited,
            Schemas.Positive,
            "The lowest request number whose answer the client still waits for."
        );

    public static Action<OpenApiOperation> InReadLevel() =>
        InQuery(
            "read",
            Schemas.OneOf("linearizable", "local"),
            "local reads this member's state as it is; the header Ordo-Read tells which it was."
        );

    public static Action<OpenApiOperation> Body(OpenApiSchema schema) => Body(Json.ContentType, schema);

    public static Action<OpenApiOperation> Body(string contentType, OpenApiSchema schema) =>
        operation =>
            operation.RequestBody = new OpenApiRequestBody
            {
                Content = new Dictionary<string, OpenApiMediaType> { [contentType] = new() { Schema = schema } },
            };

    public static Action<OpenApiOperation> Answers(int status, string what, OpenApiSchema schema) =>
        Answers(status, what, Json.ContentType, schema);

    public static Action<OpenApiOperation> Answers(int status, string what) =>
        operation => operation.Responses!.Add($"{status}", new OpenApiResponse { Description = what });

    public static Action<OpenApiOperation> Answers(int status, string what, string contentType, OpenApiSchema schema) =>
        operation =>
            operation.Responses!.Add(
                $"{status}",
                new OpenApiResponse
                {
                    Description = what,
                    Content = new Dictionary<string, OpenApiMediaType> { [contentType] = new() { Schema = schema } },
                }
            );

    /// <summary>The same answer in another type, for who accepts that.</summary>
    public static Action<OpenApiOperation> OrAs(int status, string contentType, OpenApiSchema schema, string what) =>
        operation =>
        {
            var answer = (OpenApiResponse)operation.Responses![$"{status}"];
            answer.Description += $" {what}";
            answer.Content!.Add(contentType, new OpenApiMediaType { Schema = schema });
        };

    public static Action<OpenApiOperation> Refuses(params int[] statuses) =>
        operation =>
        {
            foreach (var status in statuses)
            {
                Answers(status, ReasonPhrases.GetReasonPhrase(status), Problem.ContentType, Schemas.Problem)(operation);
            }
        };

    private static Action<OpenApiOperation> Parameter(
        string name,
        ParameterLocation place,
        OpenApiSchema schema,
        string what,
        bool required
    ) =>
        operation =>
        {
            operation.Parameters ??= [];
            operation.Parameters.Add(
                new OpenApiParameter
                {
                    Name = name,
                    In = place,
                    Schema = schema,
                    Description = what,
                    Required = required,
                }
            );
        };
}
