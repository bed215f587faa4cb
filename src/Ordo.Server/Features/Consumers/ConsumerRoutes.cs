using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of consumers.</summary>
internal static class ConsumerRoutes
{
    /// <remarks>The permission that is checked before the body is read is that on the topic.</remarks>
    public static IEnumerable<RestRoute> All => Routes.Select(route => route with { TargetParameter = "topic" });

    private static RestRoute[] Routes =>
        [
            Route(Get, "/v1/topics/{topic}/consumers", ConsumerOperations.List),
            Route(Put, "/v1/topics/{topic}/consumers/{name}", ConsumerOperations.Create),
            Route(Get, "/v1/topics/{topic}/consumers/{name}", ConsumerOperations.Get),
            Route(Patch, "/v1/topics/{topic}/consumers/{name}", ConsumerOperations.Update),
            Route(Delete, "/v1/topics/{topic}/consumers/{name}", ConsumerOperations.Delete),
            Route(Get, "/v1/topics/{topic}/consumers/{name}/messages", ConsumerOperations.Fetch),
            Route(Post, "/v1/topics/{topic}/consumers/{name}/acknowledge", ConsumerOperations.Acknowledge),
            Route(Post, "/v1/topics/{topic}/consumers/{name}/attempts", ConsumerOperations.RecordAttempts),
            Route(Post, "/v1/topics/{topic}/consumers/{name}/dead-letter", ConsumerOperations.DeadLetter),
            Route(Post, "/v1/topics/{topic}/consumers/{name}/replay", ConsumerOperations.Replay),
        ];
}
