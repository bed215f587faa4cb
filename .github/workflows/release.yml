# Publishes a release when a version tag is pushed. CONTRIBUTING.md lists what the repository needs for that.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  all-tests:
    uses: ./.github/workflows/all-tests.yml

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The system that links the native executable determines which glibc it needs. This image is Debian 12 with gcc.
    container:
      image: node:22-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install --yes --no-install-recommends jq zip python3-{build,setuptools,wheel}
      - run: ./test
      # The commit can have several tags, so name the one that was pushed.
      - run: eng/release "${GITHUB_REF_NAME#v}" --require-all-platforms
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error

  smoke-test:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { platform: linux-x64, runner: ubuntu-latest }
          - { platform: linux-arm64, runner: ubuntu-24.04-arm }
          - { platform: win-x64, runner: windows-latest }
          - { platform: osx-arm64, runner: macos-latest }
          - { platform: osx-x64, runner: macos-15-intel }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: Kill the leader of a cluster under load
        env:
          PLATFORM: ${{ matrix.platform }}
        run: |
          name=ordo-${GITHUB_REF_NAME#v}-$PLATFORM
          if [[ $PLATFORM == win-* ]]; then
            unzip -q "$name.zip"
          else
            tar -xzf "$name.tar.gz"
          fi
          "$name/ordo" demo

  # One job publishes everything, so that no step publishes before all three credentials have been tried.
  publish:
    needs: [all-tests, smoke-test]
    runs-on: ubuntu-latest
    timeout-minutes: 40 # The key from nuget.org expires after an hour.
    permissions:
      contents: write
      id-token: write
      packages: write
    env:
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
          path: release
      - run: sha256sum --check --strict SHA256SUMS
        working-directory: release
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - uses: docker/setup-qemu-action@v3
      - name: Build the image for amd64 and arm64
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$version
          echo "IMAGE=$image" >> "$GITHUB_ENV"
          for architecture in amd64 arm64; do
            name=ordo-$version-linux-${architecture/amd64/x64}
            tar -xzf "release/$name.tar.gz"
            docker build --pull --platform "linux/$architecture" --tag "$image-$architecture" \
              --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$name"
          done
          docker run --rm "$image-amd64" --version

      - name: Get a key from nuget.org through trusted publishing
        id: nuget
        uses: NuGet/login@v1
        with:
          user: ${{ secrets.NUGET_USER }}
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      # A login also succeeds without the permission to push. An upload that is never finished publishes nothing.
      - name: Check that the image may be pushed
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          name=${GITHUB_REPOSITORY,,}
          token=$(curl -fsS --user "$GITHUB_ACTOR:$GH_TOKEN" \
            "https://ghcr.io/token?service=ghcr.io&scope=repository:$name:pull,push" | jq -er .token)
          curl -fsS --oauth2-bearer "$token" --data '' "https://ghcr.io/v2/$name/blobs/uploads/"
      # A repeated run finds the draft of the earlier one.
      - name: Upload the files to a draft of the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release view "$GITHUB_REF_NAME" > /dev/null ||
            gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes --prerelease="$PRERELEASE"
          gh release upload "$GITHUB_REF_NAME" release/* --clobber

      # The packages go first, because only a push shows whether the account owns their IDs. --skip-duplicate would
      # also hide the refusal of a reserved ID, so only a repeated run passes it.
      - name: Push the packages and their symbols
        env:
          NUGET_API_KEY: ${{ steps.nuget.outputs.NUGET_API_KEY }}
          SKIP: ${{ github.run_attempt > 1 && '--skip-duplicate' || '' }}
        run: dotnet nuget push '*.nupkg' --source nuget.org --api-key "$NUGET_API_KEY" ${SKIP:+"$SKIP"}
        working-directory: release
      - name: Push the image
        run: |
          docker push "$IMAGE-amd64"
          docker push "$IMAGE-arm64"
          docker buildx imagetools create --tag "$IMAGE" "$IMAGE-amd64" "$IMAGE-arm64"
      - name: Publish the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release edit "$GITHUB_REF_NAME" --draft=false
