version: v2
lint:
  use:
    - STANDARD
  except:
    # Both rules demand a separate response message for each method. As in https://google.aip.dev/131 and
    # https://google.aip.dev/135, a method returns the resource itself or Empty, so that its JSON needs no wrapper.
    - RPC_REQUEST_RESPONSE_UNIQUE
    - RPC_RESPONSE_STANDARD_NAME
breaking:
  use:
    - FILE
