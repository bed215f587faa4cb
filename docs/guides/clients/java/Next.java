// Requests IDs from Ordo singly, as a range, with an idempotency key, and in bulk. Usage: java Next [COUNT]
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.ordo.v1.*;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

public final class Next {
    static final Metadata.Key<String> ERROR_CODE = Metadata.Key.of("ordo-error-code", Metadata.ASCII_STRING_MARSHALLER);
    static final long LIMIT_MS = 10_000; // The time limit for retries.
    static final long CALL_MS = 8_000; // The timeout of one attempt. A member responds within 5 s.
    static final int WINDOW = 1000; // The limit for pending requests. A session allows 1,024.
    static final List<ManagedChannel> channels = new ArrayList<>();

    /** The request had no effect, and a retry would fail too. */
    static final class Rejected extends RuntimeException { Rejected(String message) { super(message); } }

    /** The request had no effect, so it is safe to retry. */
    static final class Unavailable extends RuntimeException { Unavailable(String message) { super(message); } }

    /** The request may have taken effect. Retry with the same key. */
    static final class OutcomeUnknown extends RuntimeException { OutcomeUnknown(String message) { super(message); } }

    /** Tries the members in turn. After an unknown outcome, retries only a repeatable request. */
    static <T> T call(boolean repeatable, Function<ManagedChannel, T> invoke) throws InterruptedException {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LIMIT_MS);
        boolean inDoubt = false;
        Status failure = Status.UNKNOWN;
        for (int attempt = 0; System.nanoTime() < until; attempt++) {
            try {
                return invoke.apply(channel(attempt));
            } catch (StatusRuntimeException error) {
                failure = error.getStatus();
                String code = error.getTrailers() == null ? null : error.getTrailers().get(ERROR_CODE);
                if (code != null && !code.equals("unavailable") && !code.equals("outcome-unknown")) {
                    throw new Rejected(failure.getCode() + " (" + code + "): " + failure.getDescription());
                }
                // Only the code "unavailable" guarantees that the request had no effect. An error without a code
                // comes from the gRPC library, and the connection may have failed after the request was sent.
                inDoubt |= !"unavailable".equals(code);
            }
            if (inDoubt && !repeatable) {
                break;
            }
            Thread.sleep(100);
        }
        String message = failure.getCode() + ": " + failure.getDescription();
        throw inDoubt ? new OutcomeUnknown(message) : new Unavailable(message);
    }

    static SequenceServiceGrpc.SequenceServiceBlockingStub sequences(ManagedChannel channel) {
        return SequenceServiceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_MS, TimeUnit.MILLISECONDS);
    }

    static SessionServiceGrpc.SessionServiceBlockingStub sessions(ManagedChannel channel) {
        return SessionServiceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_MS, TimeUnit.MILLISECONDS);
    }

    static NextResponse next(String name, int count, String key) throws InterruptedException {
        NextRequest.Builder request = NextRequest.newBuilder().setName(name).setCount(count);
        if (key != null) {
            request.setIdempotencyKey(key);
        }
        return call(key != null, channel -> sequences(channel).next(request.build()));
    }

    /** Requests IDs over a stream. Requests are numbered in a session, so a retry on any member is safe. */
    static final class IdStream {
        final NextRequest request;
        final int total;
        final long session;
        final List<Long> ids = new ArrayList<>();
        final TreeSet<Long> pending = new TreeSet<>();
        long lastNumber;

        IdStream(String name, int total) throws InterruptedException {
            request = NextRequest.newBuilder().setName(name).build();
            this.total = total;
            session = call(true, channel -> sessions(channel).createSession(CreateSessionRequest.getDefaultInstance())).getId();
        }

        List<Long> allocate() throws InterruptedException {
            for (int attempt = 0; !runStream(attempt); attempt++) {
                Thread.sleep(100); // Retry on the next member with the same request numbers.
            }
            try {
                call(true, channel -> sessions(channel).deleteSession(DeleteSessionRequest.newBuilder().setId(session).build()));
            } catch (Rejected | Unavailable | OutcomeUnknown ignored) {
                // If this fails, the session expires later.
            }
            return ids;
        }

        /** Opens a stream, and sends pending requests before new ones. Returns false if the stream fails. */
        boolean runStream(int attempt) throws InterruptedException {
            ResponseQueue responses = new ResponseQueue();
            SessionServiceGrpc.newStub(channel(attempt)).withDeadlineAfter(30, TimeUnit.SECONDS).execute(responses);
            try {
                List<Long> retries = new ArrayList<>(pending);
                while (ids.size() < total) {
                    ExecuteRequest batch = batch(retries);
                    if (batch.getItemsCount() > 0) {
                        responses.requests.onNext(batch);
                    }
                    Object response = responses.queue.take();
                    if (!(response instanceof ExecuteResponse)) {
                        return false;
                    }
                    retries = read((ExecuteResponse) response);
                    if (!retries.isEmpty()) {
                        Thread.sleep(100);
                    }
                }
                return true;
            } finally {
                responses.requests.cancel("done", null);
            }
        }

        /** Builds a batch with the retries and as many new requests as the window allows. */
        ExecuteRequest batch(List<Long> retries) {
            long lowest = pending.isEmpty() ? lastNumber + 1 : pending.first();
            ExecuteRequest.Builder batch = ExecuteRequest.newBuilder().setSessionId(session).setLowestPending(lowest);
            for (long number : retries) {
                batch.addItems(RequestItem.newBuilder().setRequestNumber(number).setNext(request));
            }
            while (lastNumber < total && lastNumber + 1 < lowest + WINDOW) {
                pending.add(++lastNumber);
                batch.addItems(RequestItem.newBuilder().setRequestNumber(lastNumber).setNext(request));
            }
            return batch.build();
        }

        /** Records the responses, and returns the request numbers to retry. */
        List<Long> read(ExecuteResponse responses) {
            List<Long> retries = new ArrayList<>();
            for (ResponseItem item : responses.getItemsList()) {
                String code = item.getProblem().getCode();
                if (item.hasNext()) {
                    pending.remove(item.getRequestNumber());
                    ids.add(item.getNext().getFirst());
                } else if (code.equals("unavailable") || code.equals("outcome-unknown")) {
                    retries.add(item.getRequestNumber());
                } else {
                    throw new Rejected(code + ": " + item.getProblem().getDetail());
                }
            }
            return retries;
        }
    }

    /** Queues the responses of a stream, followed by an error or an end marker. */
    static final class ResponseQueue implements ClientResponseObserver<ExecuteRequest, ExecuteResponse> {
        final BlockingQueue<Object> queue = new LinkedBlockingQueue<>();
        ClientCallStreamObserver<ExecuteRequest> requests;

        public void beforeStart(ClientCallStreamObserver<ExecuteRequest> stream) { requests = stream; }
        public void onNext(ExecuteResponse batch) { queue.add(batch); }
        public void onError(Throwable end) { queue.add(end); }
        public void onCompleted() { queue.add("end"); }
    }

    static ManagedChannel channel(int attempt) { return channels.get(attempt % channels.size()); }

    static void run(int total) throws InterruptedException {
        System.out.println("one: " + next("orders", 1, null).getFirst());
        NextResponse ten = next("orders", 10, null);
        System.out.println("ten: " + ten.getFirst() + " to " + ten.getLast());
        System.out.println("by key: " + next("orders", 1, "order-4711").getFirst() + " and again " + next("orders", 1, "order-4711").getFirst());
        TreeSet<Long> ids = new TreeSet<>(new IdStream("orders", total).allocate());
        System.out.println("over a stream: " + ids.size() + " ids, " + ids.first() + " to " + ids.last());
        try {
            next("orders", 2, "order-4711");
        } catch (Rejected rejected) {
            System.out.println("rejected: " + rejected.getMessage());
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        String members = System.getenv().getOrDefault("ORDO_SERVER", "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430");
        for (String member : members.split(",")) {
            channels.add(ManagedChannelBuilder.forTarget(member).usePlaintext().build());
        }
        try {
            run(arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1000);
        } catch (Unavailable | OutcomeUnknown failure) {
            System.err.println(failure.getClass().getSimpleName() + ": " + failure.getMessage());
            System.exit(1);
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }
}
