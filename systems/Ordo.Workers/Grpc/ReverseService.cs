using Grpc.Core;
using Ordo.Workers.Core.Texts;
using Ordo.Workers.Grpc.Legacy;

namespace Ordo.Workers.Grpc;

/// <summary><c>Reverse</c> (text.proto is the reference).</summary>
internal sealed class ReverseService : Reverse.ReverseBase
{
    public override Task<reverse_output> reverse(reverse_input request, ServerCallContext context) =>
        Task.FromResult(new reverse_output { Message = TextOperations.Reverse(request.Text) });
}
