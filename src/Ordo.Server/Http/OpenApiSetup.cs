using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.OpenApi;
using Ordo.Client;

namespace Ordo.Server.Http;

/// <summary>
/// Completes the generated OpenAPI document with details that ASP.NET Core cannot infer from the route handlers.
/// </summary>
internal static class OpenApiSetup
{
    private const string BearerScheme = "bearerToken";
    private const string CertificateScheme = "clientCertificate";

    public static void Configure(OpenApiOptions options)
    {
        options.CreateSchemaReferenceId = GetSchemaName;
        options.AddDocumentTransformer((document, _, _) => Complete(() => DescribeDocument(document)));
        options.AddOperationTransformer(
            (operation, context, _) => Complete(() => DescribeOperation(operation, context))
        );
        options.AddSchemaTransformer((schema, context, _) => Complete(() => DescribeSchema(schema, context)));

        static Task Complete(Action transform)
        {
            transform();
            return Task.CompletedTask;
        }
    }

    /// <summary>
    /// Adds a route's OpenAPI tag and its error responses. The tag is the path segment after <c>/v1/</c>.
    /// </summary>
    public static void AddMetadata(RouteEndpointBuilder endpoint, RestRoute route)
    {
        endpoint.Metadata.Add(new TagsAttribute(endpoint.RoutePattern.RawText!.Split('/')[2]));

        var codes = route.Operations.SelectMany(operation => operation.AllErrors).ToHashSet();
        if (route.IsWrite)
        {
            codes.UnionWith([OrdoErrorCode.BodyTooLarge, OrdoErrorCode.UnsupportedMediaType]);
        }

        if (route.IgnoresQuery)
        {
            codes.Remove(OrdoErrorCode.InvalidRequest);
        }

        var errors = codes.Order().Select(code => ErrorTable.Get(code)).ToList();
        errors.AddRange(codes.Order().Where(IsQuotaError).Select(code => ErrorTable.Get(code, ErrorVariant.UserQuota)));

        // Add the errors that the route declares in its own metadata.
        errors.AddRange(endpoint.Metadata.OfType<ErrorDefinition>());
        foreach (var group in errors.GroupBy(error => error.HttpStatus).OrderBy(group => group.Key))
        {
            var wireCodes = string.Join(", ", group.Select(error => $"`{error.WireCode}`"));
            endpoint.Metadata.Add(
                new ProducesResponseTypeMetadata(group.Key, typeof(Problem), [Problem.ContentType])
                {
                    Description = $"Error codes: {wireCodes}.",
                }
            );
        }
    }

    private static bool IsQuotaError(OrdoErrorCode code) =>
        ErrorTable.Get(code).WireCode.EndsWith("-quota-exceeded", StringComparison.Ordinal);

    /// <summary>Only the API's own records become shared schemas. All other types are written inline.</summary>
    private static string? GetSchemaName(JsonTypeInfo type) =>
        type.Type.Assembly == typeof(OpenApiSetup).Assembly
            ? OpenApiOptions.CreateDefaultSchemaReferenceId(type)
            : null;

    private static void DescribeDocument(OpenApiDocument document)
    {
        document.Info.Title = "Ordo";
        document.Info.Version = "v1";
        document.Info.License = new OpenApiLicense { Name = "Apache-2.0", Identifier = "Apache-2.0" };
        document.Info.Description =
            "Ordo is a distributed sequencer and coordination service. Errors are problem details with a `code`. "
            + "Status 503 means that the request had no effect. Status 504 means that the request's outcome is "
            + "unknown, so retry with the same idempotency key. A cluster without users needs no credentials.";

        document.Components ??= new OpenApiComponents();

        // Remove the unused IFormFile schema. DescribeContent has replaced all references to that schema.
        document.Components.Schemas?.Remove(nameof(IFormFile));
        document.Components.SecuritySchemes = new Dictionary<string, IOpenApiSecurityScheme>
        {
            [BearerScheme] = new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.Http,
                Scheme = "bearer",
                Description = "A user's bearer token, as printed by 'ordo access grant'.",
            },
            [CertificateScheme] = new OpenApiSecurityScheme
            {
                Type = SecuritySchemeType.MutualTLS,
                Description =
                    "A client certificate issued by the cluster's CA. The certificate's common name must "
                    + "be the name of a user.",
            },
        };
        document.Security =
        [
            new() { [new OpenApiSecuritySchemeReference(BearerScheme, document)] = [] },
            new() { [new OpenApiSecuritySchemeReference(CertificateScheme, document)] = [] },
        ];
    }

    private static void DescribeOperation(OpenApiOperation operation, OpenApiOperationTransformerContext context)
    {
        var metadata = context.Description.ActionDescriptor.EndpointMetadata;
        if (metadata.OfType<IAllowAnonymous>().Any())
        {
            operation.Security =
            [
                [],
            ];
        }

        DescribeContent(operation.RequestBody?.Content);
        foreach (var declared in metadata.OfType<IProducesResponseTypeMetadata>())
        {
            var response = operation.Responses![$"{declared.StatusCode}"];
            response.Description = declared.Description ?? response.Description;
            DescribeContent(response.Content);
        }

        if (metadata.OfType<RestRoute>().FirstOrDefault() is not { } route)
        {
            return;
        }

        operation.Description = $"{operation.Description} {DescribePermission(route)}".TrimStart();

        var parameters = operation.Parameters ??= [];
        foreach (var name in parameters.OfType<OpenApiParameter>().Where(parameter => parameter.Name == "name"))
        {
            name.Description =
                "The name of the sequence, topic, lock or other resource. Use 1 to 200 letters, digits, '.', '_', "
                + "':' or '-'.";
        }

        if (route.AcceptsReadLevel)
        {
            parameters.Add(
                new OpenApiParameter
                {
                    Name = RestRoute.ReadLevelParameter,
                    In = ParameterLocation.Query,
                    Description =
                        "The consistency of the read. A `linearizable` read sees all completed writes. A "
                        + "`local` read uses only this member's state, which can be stale.",
                    Schema = new OpenApiSchema
                    {
                        Type = JsonSchemaType.String,
                        Enum = [(JsonNode)"linearizable", (JsonNode)"local"],
                        Default = "linearizable",
                    },
                }
            );
        }

        if (route.Operations.Any(called => called.AllErrors.Contains(OrdoErrorCode.StaleFencingToken)))
        {
            parameters.Add(FenceParameter());
        }

        if (route.AcceptsSession)
        {
            parameters.Add(
                SessionHeader(
                    SessionHeaders.SessionId,
                    "The ID of a client session, from POST /v1/sessions. The cluster uses this ID and the "
                        + "request number to recognize a retry, so that the request is executed only once."
                )
            );
            parameters.Add(
                SessionHeader(
                    SessionHeaders.RequestNumber,
                    "Identifies this request within its session. Number your requests 1, 2, 3 and so on. Use "
                        + "a new number for each request, and the same number for a retry."
                )
            );
            parameters.Add(
                SessionHeader(
                    SessionHeaders.LowestAwaited,
                    "The lowest request number in the session whose response you still need. The cluster "
                        + "discards its stored responses for lower numbers."
                )
            );
        }
    }

    private static string DescribePermission(RestRoute route)
    {
        if (route.Operations[0].AllErrors.Contains(OrdoErrorCode.NodeAccessDenied))
        {
            return $"The caller needs at least the `{(route.IsWrite ? "write" : "read")}` permission on the path.";
        }

        var permission = route.Operations.Min(called => called.Permission);
        return permission == StateMachine.Permission.None
            ? "Any user may call this operation."
            : $"The caller needs at least the `{permission.ToString().ToLowerInvariant()}` permission.";
    }

    /// <summary>
    /// Describes every content type except JSON as a text or binary string. By default, ASP.NET Core gives all content
    /// types of a response the JSON schema, which is wrong for types such as CSV.
    /// </summary>
    private static void DescribeContent(IDictionary<string, OpenApiMediaType>? content)
    {
        foreach (
            var (type, media) in content?.Where(entry => !entry.Key.EndsWith("json", StringComparison.Ordinal)) ?? []
        )
        {
            var isText = type.StartsWith("text/", StringComparison.Ordinal);
            media.Schema = new OpenApiSchema { Type = JsonSchemaType.String, Format = isText ? null : "binary" };
        }
    }

    private static OpenApiParameter FenceParameter() =>
        new()
        {
            Name = FenceHeader.Name,
            In = ParameterLocation.Header,
            Description =
                "A condition of the form `NAME=TOKEN`. The write fails with status 412 unless this fencing token "
                + "still holds the lock with this name.",
            Schema = new OpenApiSchema { Type = JsonSchemaType.String },
        };

    private static OpenApiParameter SessionHeader(string name, string description) =>
        new()
        {
            Name = name,
            In = ParameterLocation.Header,
            Description = description,
            Schema = new OpenApiSchema
            {
                Type = JsonSchemaType.Integer,
                Format = "int64",
                Minimum = "1",
            },
        };

    private static void DescribeSchema(OpenApiSchema schema, OpenApiSchemaTransformerContext context)
    {
        // Forbid additional properties only in request types, whose names end with "Body". The server rejects unknown
        // fields in requests, but later versions may add fields to responses.
        if (context.JsonTypeInfo.Type.Name.EndsWith("Body", StringComparison.Ordinal))
        {
            schema.AdditionalPropertiesAllowed = false;
        }

        if (context.JsonPropertyInfo is not { } member)
        {
            return;
        }

        // A C# default of null means that the JSON omits the field, so remove null from the schema. Fields marked with
        // [WrittenWith] stay nullable, because a response can contain them with the value null.
        if (member.IsOptional() && member.AssociatedParameter!.DefaultValue is null)
        {
            schema.Default = null;
            if (member.AttributeProvider.FindAttribute<WrittenWithAttribute>() is null)
            {
                schema.Type &= ~JsonSchemaType.Null;
            }
        }
    }
}
