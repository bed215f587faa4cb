using System.Reflection;

namespace Ordo.Client.Tests.Replicas;

public sealed class CheckpointPlanTests
{
    [Theory]
    [InlineData(OrdoRefusal.Full, true)]
    [InlineData(OrdoRefusal.NotAllowed, true)]
    [InlineData(OrdoRefusal.CheckpointOld, false)]
    public async Task A_lasting_rejection_is_a_failure_until_a_checkpoint_is_saved(OrdoRefusal reason, bool isFailure)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var topic = DispatchProxy.Create<ITopic, FakeTopic>();
        var plan = new CheckpointPlan(topic, new ReplicaOptions(), isUnderTest: false);
        var message = new TopicMessage(Offset: 1, Data: default, Type: "", Time: default, Topic: 1);

        ((FakeTopic)topic).Outcome = Task.FromException(new OrdoRefusedException(reason, "Rejected."));
        await plan.SaveAsync(message, () => [], cancellation);
        Assert.Equal(isFailure, plan.Failure is not null);

        ((FakeTopic)topic).Outcome = Task.CompletedTask;
        await plan.SaveAsync(message, () => [], cancellation);
        Assert.Null(plan.Failure);
    }

    /// <summary>A topic whose checkpoints end with a given outcome.</summary>
    public class FakeTopic : DispatchProxy
    {
        public Task Outcome { get; set; } = Task.CompletedTask;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod?.Name switch
            {
                nameof(ITopic.GetAsync) => Task.FromResult<TopicInfo?>(null),
                nameof(ITopic.CheckpointAsync) => Outcome,
                _ => "name",
            };
    }
}
