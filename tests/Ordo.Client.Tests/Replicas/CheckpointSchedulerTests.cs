using System.Reflection;

namespace Ordo.Client.Tests.Replicas;

public sealed class CheckpointSchedulerTests
{
    [Theory]
    [InlineData(OrdoErrorCode.QuotaExceeded, true)]
    [InlineData(OrdoErrorCode.Forbidden, true)]
    [InlineData(OrdoErrorCode.CheckpointOutdated, false)]
    public async Task Permanent_rejection_is_reported_until_a_checkpoint_is_saved(OrdoErrorCode reason, bool isFailure)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var topic = DispatchProxy.Create<ITopic, FakeTopic>();
        var scheduler = new CheckpointScheduler(topic, new ReplicaOptions(), isUnderTest: false);
        var message = new TopicMessage { Offset = 1, TopicId = 1 };

        ((FakeTopic)topic).SaveCheckpointResult = Task.FromException(new OrdoRejectedException(reason, "Rejected."));
        await scheduler.SaveUnlessNewerCheckpointExistsAsync(message, () => [], cancellation);
        Assert.Equal(isFailure, scheduler.LastSaveFailure is not null);

        ((FakeTopic)topic).SaveCheckpointResult = Task.CompletedTask;
        await scheduler.SaveUnlessNewerCheckpointExistsAsync(message, () => [], cancellation);
        Assert.Null(scheduler.LastSaveFailure);
    }

    /// <summary>A fake topic for which the test chooses the outcome of saving a checkpoint.</summary>
    public class FakeTopic : DispatchProxy
    {
        public Task SaveCheckpointResult { get; set; } = Task.CompletedTask;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod?.Name switch
            {
                nameof(ITopic.GetAsync) => Task.FromResult<TopicInfo?>(null),
                nameof(ITopic.SaveCheckpointAsync) => SaveCheckpointResult,
                _ => "name",
            };
    }
}
