using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>Sets up authentication and authorization, and lets endpoints declare what they require.</summary>
internal static class EndpointAuthorization
{
    public static void AddServices(IServiceCollection services)
    {
        // AddAuthentication would also add data protection, which writes key files that a member has no use for.
        services.AddAuthenticationCore(authentication =>
        {
            authentication.AddScheme<CallerAuthenticationHandler>(
                CallerAuthenticationHandler.SchemeName,
                displayName: null
            );
            authentication.DefaultScheme = CallerAuthenticationHandler.SchemeName;
        });
        services.AddTransient<CallerAuthenticationHandler>();

        // The fallback policy denies access to every endpoint that declares no permission. The policy also runs for
        // requests that match no route. It allows those requests, so that they receive status 404 or 405.
        var fallback = new AuthorizationPolicyBuilder()
            .RequireAssertion(context => ((HttpContext)context.Resource!).GetEndpoint() is not RouteEndpoint)
            .Build();
        services.AddAuthorizationBuilder().SetFallbackPolicy(fallback);
        services.AddSingleton<IAuthorizationMiddlewareResultHandler, DenialResultHandler>();

        // By default, ASP.NET Core creates the evaluator and its dependencies for each request. They have no state, so
        // a singleton is safe and saves those allocations.
        services.AddSingleton<IPolicyEvaluator, PolicyEvaluator>();
    }

    /// <inheritdoc cref="AdmissionRequirement"/>
    public static TBuilder RequirePermission<TBuilder>(
        this TBuilder endpoint,
        Permission permission,
        Func<HttpContext, bool> isLocalRead
    )
        where TBuilder : IEndpointConventionBuilder =>
        endpoint.RequireAuthorization(
            new AuthorizationPolicy([new AdmissionRequirement(permission, isLocalRead)], authenticationSchemes: [])
        );

    /// <summary>
    /// Allows any authenticated user to call an endpoint, even while there is no quorum. Use this method only for
    /// endpoints that report on this member itself, such as its metrics.
    /// </summary>
    public static TBuilder RequireAnyUser<TBuilder>(this TBuilder endpoint)
        where TBuilder : IEndpointConventionBuilder =>
        endpoint.RequirePermission(Permission.None, isLocalRead: _ => true);
}
