# 40,000 requests/s from 4 pods. The reports are left in a volume that all pods can write to.
apiVersion: batch/v1
kind: Job
metadata:
  name: load
spec:
  completionMode: Indexed
  # All shards must run at the same time.
  completions: 4
  parallelism: 4
  # A shard that ran again would have missed the common start.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      # The image runs without privileges, as this number: a new volume belongs to root.
      securityContext:
        fsGroup: 10001
      containers:
        - name: loadgen
          image: seedstorm:0.1.0
          # An image that was loaded into the cluster is used as it is. Give each build a tag of its own.
          imagePullPolicy: IfNotPresent
          # START_AT, TARGET, and LOADGEN_TOKEN if the target needs one.
          envFrom:
            - secretRef:
                name: load
          command: [sh, -c]
          # A missed target is a result, which `loadgen merge` tells: what counts is that there is a report.
          args:
            - |
              out="/reports/load-$JOB_COMPLETION_INDEX.json"
              rm -f "$out"
              loadgen --shard $((JOB_COMPLETION_INDEX + 1))/4 --start-at "$START_AT" \
                --target "$TARGET" --rps 40000 --json "$out"
              test -s "$out"
          # No CPU limit: a throttled pacer is late, and its steps are INVALID.
          resources:
            requests:
              cpu: "2"
              memory: 1Gi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: reports
              mountPath: /reports
      volumes:
        - name: reports
          persistentVolumeClaim:
            claimName: reports
