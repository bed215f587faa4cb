using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>
/// Endpoint metadata that lists the operations that a route calls. It also validates each request against the
/// parameters of the route's handler.
/// </summary>
/// <remarks>
/// Requests are validated before binding, because ASP.NET Core ignores undeclared parameters and converts values
/// leniently. Without this validation, a request that misspells <c>create=false</c> would create a sequence. A route
/// that does not support idempotency keys would silently ignore one.
/// </remarks>
internal sealed class RestRoute
{
    public const string ReadLevelParameter = "read";

    private readonly Parameter[] _parameters;
    private readonly string[] _queryNames;
    private readonly bool _rejectsIdempotencyKey;
    private readonly bool _rejectsBody;

    public RestRoute(RouteEndpointBuilder endpoint, Operation[] operations)
    {
        var handlerParameters = endpoint.Metadata.OfType<MethodInfo>().First().GetParameters();
        var parameters = handlerParameters
            .Select(parameter => ToParameter(endpoint, parameter))
            .OfType<Parameter>()
            .ToList();

        Operations = operations;
        IsWrite = !endpoint.Metadata.OfType<IHttpMethodMetadata>().Last().HttpMethods.Contains(HttpMethods.Get);
        AcceptsSession = Array.Exists(handlerParameters, parameter =>
            parameter.ParameterType == typeof(SessionHeaders)
        );
        AcceptsReadLevel = operations[0].Rpc.InputType.FindFieldByName("level") is not null;
        IgnoresQuery = endpoint.Metadata.OfType<IgnoresQueryMetadata>().Any();
        if (AcceptsReadLevel)
        {
            var levels = new ValueRule("linearizable or local", text => text is "linearizable" or "local", _ => false);
            parameters.Add(new Parameter(ReadLevelParameter, Location.Query, levels, IsRequired: false));
        }

        _parameters = [.. parameters];
        _queryNames =
        [
            .. parameters.Where(parameter => parameter.Location == Location.Query).Select(parameter => parameter.Name),
        ];
        _rejectsIdempotencyKey =
            IsWrite && !parameters.Exists(parameter => parameter.Name == RestHeaders.IdempotencyKey);
        _rejectsBody = IsWrite && !endpoint.Metadata.OfType<IAcceptsMetadata>().Any();
    }

    private enum Location
    {
        Path,
        Query,
        Header,
    }

    public IReadOnlyList<Operation> Operations { get; }

    public bool IsWrite { get; }

    public bool AcceptsSession { get; }

    /// <summary>
    /// Whether the route accepts the <c>?read=</c> parameter, which selects a linearizable or a local read.
    /// </summary>
    public bool AcceptsReadLevel { get; }

    public bool IgnoresQuery { get; }

    /// <summary>
    /// Adds the middleware that validates requests and turns a <see cref="BindingException"/> into an error response.
    /// </summary>
    public static void Use(IApplicationBuilder app) =>
        app.Use((context, next) => Find(context) is { } route ? route.InvokeAsync(context, next) : next(context));

    public static RestRoute? Find(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<RestRoute>();

    public bool AsksForLocalRead(HttpRequest request) =>
        AcceptsReadLevel && request.Query[ReadLevelParameter] == "local";

    private static Parameter? ToParameter(RouteEndpointBuilder endpoint, ParameterInfo parameter)
    {
        if (ValueRule.For(parameter.ParameterType, parameter) is not { } rule)
        {
            return null;
        }

        var isRequired = new NullabilityInfoContext().Create(parameter).ReadState == NullabilityState.NotNull;
        if (parameter.GetCustomAttributes().OfType<IFromHeaderMetadata>().FirstOrDefault() is { Name: { } header })
        {
            return new Parameter(header, Location.Header, rule, isRequired);
        }

        var location = endpoint.RoutePattern.GetParameter(parameter.Name!) is null ? Location.Query : Location.Path;
        return new Parameter(parameter.Name!, location, rule, isRequired);
    }

    private async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            Validate(context.Request);
            if (_rejectsBody)
            {
                await RequestBody.RequireEmptyAsync(context.Request);
            }

            await next(context);
        }
        catch (BindingException rejection)
        {
            context.Response.WriteProblem(rejection.Error);
        }
    }

    private void Validate(HttpRequest request)
    {
        if (request.QueryString.HasValue && !IgnoresQuery)
        {
            RejectUnknownQueryParameters(request.Query);
        }

        if (_rejectsIdempotencyKey && request.Headers.ContainsKey(RestHeaders.IdempotencyKey))
        {
            throw BindingException.Invalid(
                $"This request does not support an {RestHeaders.IdempotencyKey}. Send it without one."
            );
        }

        foreach (var parameter in _parameters)
        {
            parameter.Validate(request);
        }
    }

    private void RejectUnknownQueryParameters(IQueryCollection query)
    {
        foreach (var (name, values) in query)
        {
            // Ignore case, as ASP.NET Core does when it binds query parameters.
            if (!_queryNames.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                var allowed = _queryNames.Length == 0 ? "none" : string.Join(", ", _queryNames);
                throw BindingException.Invalid(
                    $"Unknown query parameter {ClientInputText.QuoteAndTruncate(name)}. Allowed parameters: {allowed}."
                );
            }

            if (values.Count > 1)
            {
                throw BindingException.Invalid($"The query parameter '{name}' is repeated. Send it once.");
            }
        }
    }

    private sealed record Parameter(string Name, Location Location, ValueRule Rule, bool IsRequired)
    {
        public void Validate(HttpRequest request)
        {
            var values = Location switch
            {
                Location.Query => request.Query[Name],
                Location.Header => request.Headers[Name],
                _ => new(request.RouteValues[Name] as string),
            };
            if (values.Count > 1)
            {
                throw BindingException.Invalid($"The header '{Name}' is repeated. Send it once.");
            }

            if (values.Count == 0 && IsRequired)
            {
                throw BindingException.Invalid($"The parameter '{Name}' is missing.");
            }

            if (values is [{ } text] && !Rule.AllowsText(text))
            {
                throw BindingException.InvalidValue(Name, text, Rule.Allowed);
            }
        }
    }
}

/// <summary>
/// Marks a route that ignores unknown query parameters instead of rejecting them. It is meant for routes that
/// monitoring tools call, because those tools often add parameters.
/// </summary>
internal sealed class IgnoresQueryMetadata;

internal static class RestRouteExtensions
{
    /// <summary>
    /// Declares the operations that a route calls. These operations determine the route's required permission,
    /// documented errors and request validation.
    /// </summary>
    public static RouteHandlerBuilder Calls(this RouteHandlerBuilder builder, params Operation[] operations)
    {
        builder.Finally(endpoint =>
        {
            var routeEndpoint = (RouteEndpointBuilder)endpoint;
            var route = new RestRoute(routeEndpoint, operations);
            endpoint.Metadata.Add(route);
            OpenApiSetup.AddMetadata(routeEndpoint, route);
        });

        // A route can call one of several operations, depending on the request. Each operation checks its own
        // permission when it runs, so the route requires only the weakest of their permissions.
        return builder.RequirePermission(operations.Min(operation => operation.Permission), IsLocalRead);
    }

    private static bool IsLocalRead(HttpContext context)
    {
        var route = RestRoute.Find(context)!;
        return route.Operations[0].SupportsLocalReads
            && (!route.AcceptsReadLevel || route.AsksForLocalRead(context.Request));
    }
}
