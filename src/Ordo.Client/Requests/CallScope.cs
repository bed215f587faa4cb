using Google.Protobuf;
using Ordo.Protocol.V1;
using Operation = Ordo.Protocol.V1.NodeOperation;

namespace Ordo.Client.Requests;

/// <summary>What a unary call changes. Calls keep their order if their scopes intersect.</summary>
/// <remarks>
/// A scope is a path such as <c>sequences/orders/</c> or <c>tree/config/</c>, and includes all paths that begin with
/// it. A node is therefore created before its child. Any other request, such as one for a user or a setting, has the
/// empty path, which includes everything.
/// </remarks>
internal sealed class CallScope(IMessage request)
{
    private const string WholeTree = "tree/";

    private readonly string _path = GetPath(request);
    private readonly VoidNumberRequest? _void = request as VoidNumberRequest;

    public bool Intersects(CallScope other) =>
        (Includes(other) || other.Includes(this)) && !AreDifferentNumbers(_void, other._void);

    private bool Includes(CallScope other) => other._path.StartsWith(_path, StringComparison.Ordinal);

    /// <remarks>Only the cluster knows whether a document number and an ID mean the same number.</remarks>
    private static bool AreDifferentNumbers(VoidNumberRequest? first, VoidNumberRequest? second) =>
        first is not null
        && first.TargetCase == second?.TargetCase
        && (first.Number, first.Id) != (second.Number, second.Id);

    private static string GetPath(IMessage request) =>
        request switch
        {
            CreateSequenceRequest create => OfSequence(create.Name),
            UpdateSequenceRequest update => OfSequence(update.Name),
            DeleteSequenceRequest delete => OfSequence(delete.Name),
            AdvanceSequenceRequest advance => OfSequence(advance.Name),
            ResumeSequenceRequest resume => OfSequence(resume.Name),
            ExpireSequenceKeysRequest expire => OfSequence(expire.Name),
            VoidNumberRequest @void => OfSequence(@void.Name),
            ClosePeriodRequest close => OfSequence(close.Name),
            ClosePeriodsRequest close => OfSequence(close.Name),
            ReopenPeriodRequest reopen => OfSequence(reopen.Name),
            TrimRegisterRequest trim => OfSequence(trim.Name),

            CreateTopicRequest create => OfTopic(create.Name),
            UpdateTopicRequest update => OfTopic(update.Name),
            DeleteTopicRequest delete => OfTopic(delete.Name),
            ExpireTopicKeysRequest expire => OfTopic(expire.Name),
            TrimTopicRequest trim => OfTopic(trim.Name),
            CreateConsumerRequest create => OfTopic(create.Topic),
            UpdateConsumerRequest update => OfTopic(update.Topic),
            DeleteConsumerRequest delete => OfTopic(delete.Topic),
            RecordAttemptsRequest record => OfTopic(record.Topic),

            // The number of a sequential node depends on the earlier changes of its parent.
            CreateNodeRequest { Sequential: true } create => OfNode(CutAfterLastSlash(create.Path)),
            CreateNodeRequest create => OfNode(create.Path),
            UpdateNodeRequest update => OfNode(update.Path),
            UpdateNodeAclRequest update => OfNode(update.Path),
            DeleteNodeRequest delete => OfNode(delete.Path),
            NodeCheck check => OfNode(check.Path),
            CommitRequest { Operations.Count: > 0 } commit => commit
                .Operations.Select(OfOperation)
                .Aggregate(GetCommonAncestor),
            _ => "",
        };

    private static string OfSequence(string name) => $"sequences/{name}/";

    private static string OfTopic(string name) => $"topics/{name}/";

    private static string OfNode(string path) => $"tree{path.TrimEnd('/')}/";

    private static string OfOperation(Operation operation) =>
        (operation.Create ?? operation.Update ?? operation.Delete ?? (IMessage?)operation.Check) is { } part
            ? GetPath(part)
            : WholeTree;

    private static string GetCommonAncestor(string first, string second) =>
        CutAfterLastSlash(first[..first.AsSpan().CommonPrefixLength(second)]);

    private static string CutAfterLastSlash(string path) => path[..(path.LastIndexOf('/') + 1)];
}
