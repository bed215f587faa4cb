using System.Buffers;
using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of the cluster and its members.</summary>
internal static class ClusterRoutes
{
    public static IEnumerable<RestRoute> All =>
        [
            Route(Get, "/v1/cluster", ClusterOperations.Get) with
            {
                IgnoresUnknownParameters = true,
            },
            Route(Post, "/v1/cluster/init", ClusterOperations.Initialize),
            Route(Post, "/v1/cluster/transfer-leader", ClusterOperations.TransferLeader),
            Route(Post, "/v1/cluster/members", ClusterOperations.AddMember),
            Route(Post, "/v1/cluster/members/{id}/promote", ClusterOperations.PromoteMember),
            Route(Post, "/v1/cluster/members/{id}/replace", ClusterOperations.ReplaceMember),
            Route(Delete, "/v1/cluster/members/{id}", ClusterOperations.RemoveMember),
            Route(Get, "/v1/cluster/quotas", ClusterOperations.GetQuotas),
            Route(Get, "/v1/cluster/settings", ClusterOperations.GetSettings),
            Route(Patch, "/v1/cluster/settings", ClusterOperations.UpdateSettings),
            Route(Post, "/v1/cluster/backup/confirm", BackupOperations.Confirm),
            new(Get, "/v1/cluster/backup", BackupOperations.Backup, BackupAsync)
            {
                ResponseContentTypes = [BinaryContentType],
            },
        ];

    private static Task<bool> BackupAsync(RestCall call) =>
        call.SendPartsAsync(
            call.Stream(BackupOperations.Backup),
            start: _ => call.Response.ContentType = BinaryContentType,
            write: part => call.Response.BodyWriter.Write(part.Data.Span)
        );
}
